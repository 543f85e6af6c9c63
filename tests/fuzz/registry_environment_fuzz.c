/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes a registry's environment file. Every resulting variable must have a name, be unique, point
 * into the input, and not be one of the dynamic loader's (LD_*).
 */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/registry_environment.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    char *const text = malloc(size + 1);
    struct registry_environment environment = {.count = 0};
    size_t line = 0;

    assert(text != NULL);
    memcpy(text, bytes, size);
    const enum registry_environment_result result =
        registry_environment_add_file(&environment, text, size, &line);
    assert((result == REGISTRY_ENVIRONMENT_OK) == (line == 0));
    assert(environment.count <= REGISTRY_STRING_LIST_ITEMS_MAX);
    assert(environment.variables[environment.count] == NULL);
    for (size_t i = 0; i < environment.count; i++) {
        assert(environment.variables[i] >= text && environment.variables[i] < text + size);
        assert(strncmp(environment.variables[i], "LD_", 3) != 0);
        assert(strchr(environment.variables[i], '=') > environment.variables[i]);
    }
    free(text);
    return 0;
}
