/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/reply.h"

#include <string.h>

enum setup_adopt_reply_verdict setup_adopt_reply_classify(const struct setup_adopt_reply *reply)
{
    if (reply->has_code && (reply->status == 200 || reply->status == 401))
        return SETUP_ADOPT_REPLY_FROM_CLUSTER;
    /* Proxies add the API header to their own 401, so only the body shows the sender. */
    if (reply->status == 401)
        return strstr(reply->body, "\"UNAUTHORIZED\"") ? SETUP_ADOPT_REPLY_FROM_REGISTRY
                                                       : SETUP_ADOPT_REPLY_NEEDS_LOGIN;
    if (reply->status == 200)
        return reply->has_api_header || strncmp(reply->body, "{}", 2) == 0
                   ? SETUP_ADOPT_REPLY_FROM_REGISTRY
                   : SETUP_ADOPT_REPLY_OTHER_SITE;
    /* A proxy can deny with any status, such as 400 for a missing client certificate. */
    return reply->status >= 500 ? SETUP_ADOPT_REPLY_NO_BACKEND : SETUP_ADOPT_REPLY_DENIED;
}
