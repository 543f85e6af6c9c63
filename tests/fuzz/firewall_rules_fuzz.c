/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules that ufw, firewalld, iptables and nftables print. */
#include <stdlib.h>
#include <string.h>

#include "base/strbuf.h"
#include "supervisord/tools/setup/adopt/netfilter/walk.h"
#include "supervisord/tools/setup/system/firewall/filter.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* A profile's name stands for its ports, so that the input also reaches their parser. */
static bool read_profile(const char *name, char ret_ports[SETUP_FILTER_TEXT_BYTES])
{
    return strbuf_format_exact(ret_ports, SETUP_FILTER_TEXT_BYTES, "%s", name + 1) == 0 &&
           name[0] != '?';
}

static const char *find_bridge(const void *name, const struct address *container)
{
    return container->family == AF_INET ? name : NULL;
}

static void walk_listing(const char *text, const struct address *node)
{
    char lines[512];
    struct strbuf rules = strbuf_from_buffer(lines, sizeof(lines));
    struct setup_match_networks sources = {.count = 0};
    const struct setup_match_packet packet = {
        .source = *node, .sources = &sources, .host = {*node, 443, "eth0"}};
    struct setup_walk walk = {
        .iptables = text,
        .legacy_iptables = "",
        .nftables = text,
        .units = text,
        .find_bridge = find_bridge,
        .context = "docker0",
        .container_port = 5000,
        .budget_bytes = 8192,
        .rules = &rules,
    };

    if (setup_walk_run(&walk, packet) == 0)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static const struct settings no_nodes;
    char *text = calloc(1, size + 1);
    struct address node;

    if (!text || address_parse("192.0.2.11", &node) < 0)
        abort();
    memcpy(text, bytes, size);
    const struct setup_filter_query query = {
        .settings = &no_nodes,
        .node = size % 2 == 0 ? &node : NULL,
        .port = 443,
        .last_port = 443,
        .protocol = "tcp",
        .read_profile = read_profile,
        .own_rules = text + size / 2,
    };
    (void)setup_filter_evaluate_ufw(text, &query);
    (void)setup_filter_evaluate_zone(&(struct setup_zone){.settings = text}, &query);
    walk_listing(text, &node);
    free(text);
    return 0;
}
