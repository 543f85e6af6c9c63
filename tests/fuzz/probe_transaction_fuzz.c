/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the client check with a server's responses. Each run must end, secrets must go only to the
 * verified registry and its token server, and the results must be printable.
 */
#include <assert.h>
#include <stdlib.h>

#include "../probes/transaction_script.h"
#include "base/net/url.h"
#include "base/strbuf.h"

#define REQUESTS_MAX  64
#define VARIANT_COUNT 3

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_request(const struct probe_transaction *transaction)
{
    const struct probe_transaction_request *request = &transaction->request;
    const struct url_parts url = url_split(request->url);

    if (request->secret == PROBE_SECRET_NONE)
        return;
    assert(request->trust != PROBE_TRUST_NONE && string_has_prefix(request->url, "https://"));
    assert(transaction->result.steps[PROBE_CHECK_TLS].state == PROBE_CHECK_WORKS);
    assert(!url.has_user && transaction->awaited_key_id[0] == '\0');
    assert(transaction->vips.count == 0 || transaction->vip.family != 0);
    if (transaction->phase != PROBE_PHASE_LOGIN)
        assert(url.host.length == 1 && url.host.start[0] == 'r');
}

static struct probe_check_params make_params(size_t variant)
{
    struct probe_check_params params = {.url = "https://r",
                                        .image = "a:1",
                                        .user = "u",
                                        .upload_token = "t",
                                        .options.excuses_refusals = variant > 0,
                                        .options.tests_proxy_rules = true,
                                        .options.reuses_challenge = true};

    if (variant == 1)
        params.vips = (struct probe_check_vips){{{AF_INET, 32, {10, 0, 0, 1}}}, 1};
    if (variant == 2) {
        params.own_challenge = "https://r/token";
        strcpy(params.own_key_id, "a");
    }
    return params;
}

static void run(struct probe_transaction *transaction, size_t variant, char **script)
{
    const struct probe_check_params params = make_params(variant);

    if (probe_transaction_begin(transaction, &params))
        abort();
    for (int count = 0; transaction->phase != PROBE_PHASE_DONE; count++) {
        char end[] = "reset";

        assert(count < REQUESTS_MAX);
        check_request(transaction);
        script_respond(transaction, *script ? strsep(script, "\n") : end);
    }
    for (size_t i = 0; i < PROBE_CHECK_STEP_COUNT; i++)
        for (const char *p = transaction->result.steps[i].text; *p != '\0'; p++)
            assert(*p >= ' ' && *p <= '~');
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct probe_transaction transaction = {.phase = PROBE_PHASE_CONTACT};
    char *text = calloc(1, size + 1), *script = text;

    assert(text != NULL);
    memcpy(text, bytes, size);
    for (int i = 0; i < 3 && script; i++)
        run(&transaction, size % VARIANT_COUNT, &script);
    free(text);
    return 0;
}
