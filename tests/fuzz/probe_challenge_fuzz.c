/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the WWW-Authenticate parser. The output must be within bounds. A valid realm must yield a
 * well-formed token URL, which uses TLS if the registry does.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "probes/request.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_token_url(const struct probe_auth_challenge *challenge, const char *registry_url)
{
    struct probe_params params = {.type = PROBE_TYPE_REGISTRY, .image_reference = "a/b:c"};
    char url[PROBE_REQUEST_URL_BYTES];

    memcpy(params.url, registry_url, strlen(registry_url) + 1);
    if (probe_challenge_validate_realm(challenge, registry_url) != NULL)
        return;
    assert(strncmp(challenge->realm, registry_url, 5) == 0 ||
           strncmp(registry_url, "https", 5) != 0);
    assert(probe_request_build_token_url(&params, challenge, url));
    assert(strncmp(url, "http", 4) == 0 && strstr(url, "scope=repository%3Aa%2Fb%3Apull"));
    for (const char *cursor = url; *cursor != '\0'; cursor++)
        assert(*cursor > ' ' && *cursor <= '~');
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    char *const text = malloc(size + 1);
    struct probe_auth_challenge challenge;

    assert(text != NULL);
    memcpy(text, bytes, size);
    text[size] = '\0';
    probe_challenge_parse_www_authenticate(text, &challenge);
    assert(memchr(challenge.realm, '\0', sizeof(challenge.realm)) != NULL);
    assert(memchr(challenge.service, '\0', sizeof(challenge.service)) != NULL);
    assert(challenge.scheme <= PROBE_AUTH_SCHEME_BEARER);
    check_token_url(&challenge, "http://h:5000");
    check_token_url(&challenge, "https://h:5000");
    free(text);
    return 0;
}
