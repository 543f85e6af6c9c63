/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the parsing of manifests, redirects and certificates. A digest must be safe in a URL, and
 * only the registry's own origin may be classified as the registry.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/net/certificate.h"
#include "probes/http/redirect.h"
#include "probes/json.h"

#define REGISTRY_ORIGIN "https://h:5000"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static const struct probe_params params = {.type = PROBE_TYPE_REGISTRY, .url = REGISTRY_ORIGIN};
    static const uint8_t address[] = {192, 0, 2, 9};
    const char *const input = (const char *)bytes;
    char digest[PROBE_JSON_DIGEST_BYTES];
    char *const url = strndup(input, size);

    assert(url != NULL);
    if (probe_redirect_classify(&params, url).kind == PROBE_REDIRECT_SAME_ORIGIN)
        assert(strncmp(url, REGISTRY_ORIGIN, strlen(REGISTRY_ORIGIN)) == 0 &&
               strchr("/?#", url[strlen(REGISTRY_ORIGIN)]));
    free(url);
    (void)probe_json_find_next_pull_object(input, size, digest);
    assert(digest[strspn(digest, "sh:0123456789abcdef")] == '\0');
    (void)certificate_lacks_host(input, size, &(struct certificate_host){"a.b.c", address, 4});
    return 0;
}
