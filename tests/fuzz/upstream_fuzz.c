/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the reader of a cache's upstream. The first line is config.yml, and the rest the login. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/bundle.h"
#include "base/strbuf.h"
#include "supervisord/bundle/upstream.h"
#include "supervisord/distribution/registry_upstream.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void load(const uint8_t *bytes, size_t size)
{
    struct bundle_upstream upstream = {.arena = NULL};
    const struct probe_check_params *params = &upstream.params;
    struct err err;

    if (bundle_upstream_load(&upstream, bytes, size, &err) == 0) {
        assert(params->token_server); /* Otherwise any realm would get the password. */
        assert(!params->password || string_has_prefix(params->url, "https:"));
    }
    bundle_upstream_fini(&upstream);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const char *text = (const char *)bytes, *newline = memchr(bytes, '\n', size);

    if (!newline)
        return 0;
    const size_t config_bytes = (size_t)(newline - text) + 1;
    const struct bundle bundle = {
        4,
        {{BUNDLE_ITEM_CONFIG_FILE, "", text, config_bytes},
         {BUNDLE_ITEM_FILE, "/l", newline + 1, size - config_bytes},
         {BUNDLE_ITEM_ARGUMENT, "", "/none", 5},
         {BUNDLE_ITEM_ENV_VARIABLE, REGISTRY_UPSTREAM_LOGIN_VARIABLE, "/l", 2}}};
    const size_t encoded_bytes = bundle_get_encoded_size(&bundle);
    uint8_t *encoded = malloc(encoded_bytes);

    assert(encoded);
    if (bundle_encode(&bundle, encoded, encoded_bytes) > 0)
        load(encoded, encoded_bytes);
    free(encoded);
    return 0;
}
