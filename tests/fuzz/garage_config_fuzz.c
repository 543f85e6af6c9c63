/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the reader of garage.toml. No text after an inconsistent mode may hide that mode. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/settings/garage_toml.h"
#include "supervisord/settings/syntax/toml_edit.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_edit(const char *input, const char *key)
{
    char buffer[512];
    struct strbuf document = strbuf_from_buffer(buffer, sizeof(buffer));
    struct err err;

    strbuf_add(&document, input);
    if (toml_edit_set(&document, key, "1", &err) == 0)
        assert(toml_edit_has(&document, key, "1"));
}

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
    check_edit(input, size % 2 ? "db_engine" : "admin.api_bind_addr");
    free(text);
    return 0;
}
