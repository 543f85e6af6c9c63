/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the record of former keys and nodes. Writing and reading it again must lose no entry. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/cluster/retired.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    char *input = strndup((const char *)bytes, size), text[RETIRED_TEXT_BYTES];
    struct retired first, second;

    assert(input);
    retired_parse(input, &first);
    retired_format(&first, text);
    retired_parse(text, &second);
    assert(first.key_count == second.key_count && first.node_count == second.node_count);
    assert(memcmp(first.keys, second.keys, sizeof(first.keys)) == 0);
    free(input);
    return 0;
}
