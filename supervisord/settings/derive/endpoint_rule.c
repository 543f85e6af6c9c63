/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/endpoint_rule.h"

static const struct endpoint_warning_rule endpoint_rules[REGISTRY_ENDPOINT_KIND_COUNT] = {
    [REGISTRY_ENDPOINT_LISTEN] =
        {"http.addr",
         {[ENDPOINT_AT_LOOPBACK] = "no client reaches it at the virtual address, "
                                   "unless a proxy on each node passes requests on",
          [ENDPOINT_AT_SINGLE_NODE] = "on another node it cannot listen there",
          /*
                                    * config.yml is the same on all nodes, but only one host can
                                    * have this address.
                                    */
          [ENDPOINT_AT_EXTERNAL_HOST] = "on another node it cannot listen there"},
         ENDPOINT_ADVICE_USE_WILDCARD},
    [REGISTRY_ENDPOINT_EXTERNAL_URL] = {"http.host",
                                        {[ENDPOINT_AT_LOOPBACK] =
                                             "clients are told to push to themselves, so "
                                             "every push fails",
                                         [ENDPOINT_AT_SINGLE_NODE] =
                                             "every push fails while another node is Active"},
                                        ENDPOINT_ADVICE_USE_VIP},
    [REGISTRY_ENDPOINT_STORAGE] = {"the storage's endpoint",
                                   {[ENDPOINT_AT_SINGLE_NODE] =
                                        "while that is off no node can read an image"},
                                   ENDPOINT_ADVICE_USE_LOOPBACK_OR_VIP},
    [REGISTRY_ENDPOINT_DOWNLOAD_REDIRECT] = {"where clients are sent for images",
                                             {[ENDPOINT_AT_LOOPBACK] =
                                                  "that is the client itself, so every pull fails",
                                              [ENDPOINT_AT_SINGLE_NODE] =
                                                  "while that is off every pull fails"},
                                             ENDPOINT_ADVICE_USE_VIP},
    [REGISTRY_ENDPOINT_REDIS] = {"redis",
                                 {[ENDPOINT_AT_SINGLE_NODE] =
                                      "while that is off each pull waits for it, and "
                                      "a push for a minute"},
                                 ENDPOINT_ADVICE_USE_LOOPBACK_OR_VIP},
    [REGISTRY_ENDPOINT_TOKEN_SERVER] = {"auth.token.realm",
                                        {[ENDPOINT_AT_LOOPBACK] =
                                             "that is the client itself, so nobody can log in",
                                         [ENDPOINT_AT_SINGLE_NODE] =
                                             "while that is off nobody can log in"},
                                        ENDPOINT_ADVICE_USE_VIP},
    [REGISTRY_ENDPOINT_UPSTREAM_REGISTRY] = {"proxy.remoteurl",
                                             {[ENDPOINT_AT_SINGLE_NODE] =
                                                  "while that is off the registry cannot start"},
                                             ENDPOINT_ADVICE_USE_VIP},
    [REGISTRY_ENDPOINT_NOTIFICATION] = {"notifications.endpoints.url",
                                        {[ENDPOINT_AT_SINGLE_NODE] =
                                             "while that is off nobody is told of pushes"},
                                        ENDPOINT_ADVICE_USE_LOOPBACK_OR_VIP},
    [REGISTRY_ENDPOINT_HEALTH_CHECK] = {"a health check",
                                        {[ENDPOINT_AT_SINGLE_NODE] =
                                             "while that is off the registry answers 503 "
                                             "on every node"},
                                        ENDPOINT_ADVICE_USE_LOOPBACK_OR_VIP},
};

const struct endpoint_warning_rule *endpoint_rule_get(enum registry_endpoint_kind kind)
{
    return &endpoint_rules[kind];
}
