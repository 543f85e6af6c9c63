/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/model/probe_retarget.h"

#include <stdio.h>
#include <string.h>

#include "base/monotime.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "probes/params.h"

/*
 * The copied probe verifies a handover. The new Active node should respond within milliseconds, so
 * retry quickly.
 */
#define RETARGETED_PROBE_INTERVAL_NS (100 * NS_PER_MS)
#define RETARGETED_PROBE_TIMEOUT_NS  NS_PER_S

bool probe_retarget_to_address(const struct probe_params *source, const struct address *address,
                               struct probe_params *ret_params)
{
    char host[ADDRESS_TEXT_BYTES];
    struct probe_params params = *source;
    struct url url;

    if (source->type == PROBE_TYPE_EXEC || source->type == PROBE_TYPE_FILE ||
        url_parse(source->url, &url) != URL_OK || url.port == 0)
        return false;
    const char *path = url_split(source->url).path_and_query;
    const struct url_authority authority =
        url_format_authority(address_format_host(address, host), url.port);
    if (strbuf_format_exact(params.url, sizeof(params.url), "%s://%s%s", url.scheme, authority.text,
                            path) < 0)
        return false;
    if (strcmp(url.scheme, "https") == 0 && params.server_name[0] == '\0' && !url.is_ipv6 &&
        strspn(url.host, "0123456789.") != strlen(url.host))
        snprintf(params.server_name, sizeof(params.server_name), "%s", url.host);
    /*
     * Drop the debug URL, because it would check the local registry and not the one at the new
     * address.
     */
    memset(params.debug_url, 0, sizeof(params.debug_url));
    memset(params.storage_probe_name, 0, sizeof(params.storage_probe_name));
    params.pins_registry_key =
        !params.tls_verify && params.registry_name[0] != '\0' && strcmp(url.scheme, "https") == 0;
    params.interval_ns = RETARGETED_PROBE_INTERVAL_NS;
    params.timeout_ns = RETARGETED_PROBE_TIMEOUT_NS;
    params.rise = params.fall = 1;
    *ret_params = params;
    return true;
}
