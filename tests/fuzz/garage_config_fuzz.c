/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the reader of garage.toml. No text before an inconsistent mode may hide that mode. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/settings/garage_toml.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static const char degraded[] = "\nconsistency_mode = \"degraded\"\n";
    char *text = calloc(1, size + sizeof(degraded));

    assert(text);
    memcpy(text, bytes, size);
    const struct garage_toml garage = garage_toml_parse(text);
    (void)garage_toml_get_port(garage.admin_address);
    memcpy(text + strlen(text), degraded, sizeof(degraded));
    assert(!garage_toml_parse(text).is_consistent);
    free(text);
    return 0;
}
