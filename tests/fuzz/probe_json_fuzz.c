/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the JSON lookups: token, Harbor components and JSON pointer. The output must be within
 * bounds and safe for a header line or a terminal.
 *
 * Input: a JSON pointer; NUL; the body.
 */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "probes/json.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_printable(const char *text)
{
    const size_t length = strnlen(text, PROBE_JSON_VALUE_TEXT_BYTES);

    assert(length < PROBE_JSON_VALUE_TEXT_BYTES);
    for (size_t i = 0; i < length; i++)
        assert(text[i] >= ' ' && text[i] <= '~');
}

static void check_lookups(const char *body, size_t bytes, struct probe_params *params)
{
    char display_text[PROBE_JSON_VALUE_TEXT_BYTES], token[PROBE_JSON_BEARER_TOKEN_BYTES];
    int lifetime_s;

    (void)probe_json_check_value(body, bytes, &params->expected, display_text);
    check_printable(display_text);
    (void)probe_json_check_harbor_health(body, bytes, params, display_text);
    check_printable(display_text);
    params->harbor_components_bytes = sizeof("core");
    memcpy(params->harbor_components, "core", sizeof("core"));
    (void)probe_json_check_harbor_health(body, bytes, params, display_text);
    check_printable(display_text);
    if (!probe_json_parse_bearer_token(body, bytes, token, &lifetime_s))
        return;
    assert(strlen(token) > 0 && strpbrk(token, " \r\n\t\"") == NULL);
    assert(lifetime_s >= 0 && lifetime_s <= 86400);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const uint8_t *const separator = size > 0 ? memchr(bytes, '\0', size) : NULL;
    const size_t pointer_bytes = separator != NULL ? (size_t)(separator - bytes) : 0;
    struct probe_params params = {.type = 0};
    char *body;

    if (separator == NULL || pointer_bytes >= sizeof(params.expected.json_pointer))
        return 0;
    memcpy(params.expected.json_pointer, bytes, pointer_bytes);
    size -= pointer_bytes + 1;
    /* Allocate exactly this size, so that ASan detects over-reads. */
    body = malloc(size != 0 ? size : 1);
    assert(body != NULL);
    memcpy(body, separator + 1, size);
    check_lookups(body, size, &params);
    free(body);
    return 0;
}
