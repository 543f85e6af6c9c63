/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the reader of garage.toml. No text before an inconsistent mode may hide that mode. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/setup/store_garage.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static const char degraded[] = "\nconsistency_mode = \"degraded\"\n";
    char *text = calloc(1, size + sizeof(degraded));

    assert(text);
    memcpy(text, bytes, size);
    const struct setup_store_garage garage = setup_store_garage_parse(text);
    (void)setup_store_garage_get_port(garage.admin_address);
    memcpy(text + strlen(text), degraded, sizeof(degraded));
    assert(!setup_store_garage_parse(text).is_consistent);
    free(text);
    return 0;
}
