/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/endpoint_rule.h"

static const struct endpoint_warning_rule endpoint_rules[REGISTRY_ENDPOINT_KIND_COUNT] = {
    [REGISTRY_ENDPOINT_LISTEN] =
        {"http.addr",
         {[ENDPOINT_AT_LOOPBACK] =
              "clients cannot reach the registry at the VIP unless each node runs a proxy",
          [ENDPOINT_AT_SINGLE_NODE] = "the registry cannot listen on that address on other nodes",
          /*
                                    * config.yml is the same on all nodes, but only one host can
                                    * have this address.
                                    */
          [ENDPOINT_AT_EXTERNAL_HOST] =
              "the registry cannot listen on that address on other nodes"},
         ENDPOINT_ADVICE_USE_WILDCARD},
    [REGISTRY_ENDPOINT_EXTERNAL_URL] =
        {"http.host",
         {[ENDPOINT_AT_LOOPBACK] =
              "clients are redirected to their own localhost and every push fails",
          [ENDPOINT_AT_SINGLE_NODE] = "every push fails while another node is Active"},
         ENDPOINT_ADVICE_USE_VIP},
    [REGISTRY_ENDPOINT_STORAGE] = {"the storage endpoint",
                                   {[ENDPOINT_AT_SINGLE_NODE] =
                                        "no node can read images while that node is down"},
                                   ENDPOINT_ADVICE_USE_LOOPBACK_OR_VIP},
    [REGISTRY_ENDPOINT_DOWNLOAD_REDIRECT] =
        {"the redirect target for image downloads",
         {[ENDPOINT_AT_LOOPBACK] = "clients connect to their own localhost and every pull fails",
          [ENDPOINT_AT_SINGLE_NODE] = "every pull fails while that node is down"},
         ENDPOINT_ADVICE_USE_VIP},
    [REGISTRY_ENDPOINT_REDIS] =
        {"redis",
         {[ENDPOINT_AT_SINGLE_NODE] =
              "pulls are delayed and pushes wait for a minute while that node is down"},
         ENDPOINT_ADVICE_USE_LOOPBACK_OR_VIP},
    [REGISTRY_ENDPOINT_TOKEN_SERVER] =
        {"auth.token.realm",
         {[ENDPOINT_AT_LOOPBACK] = "clients connect to their own localhost and cannot log in",
          [ENDPOINT_AT_SINGLE_NODE] = "clients cannot log in while that node is down"},
         ENDPOINT_ADVICE_USE_VIP},
    [REGISTRY_ENDPOINT_UPSTREAM_REGISTRY] =
        {"proxy.remoteurl",
         {[ENDPOINT_AT_SINGLE_NODE] = "the registry cannot start while that node is down"},
         ENDPOINT_ADVICE_USE_VIP},
    [REGISTRY_ENDPOINT_NOTIFICATION] =
        {"notifications.endpoints.url",
         {[ENDPOINT_AT_SINGLE_NODE] =
              "push notifications are not delivered while that node is down"},
         ENDPOINT_ADVICE_USE_LOOPBACK_OR_VIP},
    [REGISTRY_ENDPOINT_HEALTH_CHECK] =
        {"the target of a health check",
         {[ENDPOINT_AT_SINGLE_NODE] =
              "the registry returns 503 on every node while that node is down"},
         ENDPOINT_ADVICE_USE_LOOPBACK_OR_VIP},
};

const struct endpoint_warning_rule *endpoint_rule_get(enum registry_endpoint_kind kind)
{
    return &endpoint_rules[kind];
}
