/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the reader of garage.toml. No text after an inconsistent mode may hide that mode. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/settings/garage_toml.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static const char degraded[] = "consistency_mode = \"degraded\"\n";
    char *text = calloc(1, sizeof(degraded) + size);
    struct garage_toml garage;
    struct err err;

    assert(text);
    char *input = stpcpy(text, degraded);
    memcpy(input, bytes, size);
    if (garage_toml_parse(input, size, &garage, &err) == 0) {
        assert(garage.replication_factor > 0 && garage.data_dir_count <= GARAGE_TOML_DATA_DIRS_MAX);
        (void)garage_toml_get_port(garage.admin_address);
    }
    assert(garage_toml_parse(text, strlen(degraded) + size, &garage, &err) < 0 ||
           !garage.is_consistent);
    free(text);
    return 0;
}
