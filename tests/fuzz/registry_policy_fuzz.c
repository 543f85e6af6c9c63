/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the local policy file. A matching entry must be on its own line and have a user and an
 * absolute path of plain characters. The parser must not read beyond the text.
 */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "registry-launcher/port/listen.h"
#include "registry-launcher/spawn/allowlist_parse.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_plain_chars(const char *text, size_t size_bytes)
{
    const size_t length = strnlen(text, size_bytes);

    assert(length > 0 && length < size_bytes);
    for (size_t i = 0; i < length; i++)
        assert(text[i] > ' ' && text[i] < 0x7f && text[i] != '#');
}

static void check_policy(const char *text, size_t size)
{
    const struct registry_allowlist_query query = {"registry", NULL};
    struct registry_allowlist_entry policy;
    size_t line = SIZE_MAX;
    const enum registry_allowlist_result result =
        registry_allowlist_parse_find_entry(text, size, &query, &policy, &line);

    if (result == REGISTRY_ALLOWLIST_FOUND) {
        check_plain_chars(policy.user, sizeof(policy.user));
        check_plain_chars(policy.binary_path, sizeof(policy.binary_path));
        assert(policy.binary_path[0] == '/');
        assert(memmem(text, size, "registry", strlen("registry")) != NULL);
    } else if (result != REGISTRY_ALLOWLIST_NO_SUCH_NAME &&
               result != REGISTRY_ALLOWLIST_FILE_TOO_LARGE) {
        assert(line > 0 && line <= size);
    }
}

/* Also parses the input as the listen address of a registry desired state. */
static void check_listen(const char *text, size_t size)
{
    char copy[REGISTRY_LISTEN_ADDRESS_BYTES] = "";
    struct registry_listen_address listen;

    memcpy(copy, text, size < sizeof(copy) ? size : sizeof(copy) - 1);
    if (registry_listen_parse(copy, &listen)) {
        assert(listen.port > 0);
        assert(strnlen(listen.host, sizeof(listen.host)) < sizeof(listen.host));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    char *const text = malloc(size != 0 ? size : 1);

    assert(text != NULL);
    memcpy(text, bytes, size);
    check_policy(text, size);
    check_listen(text, size);
    free(text);
    return 0;
}
