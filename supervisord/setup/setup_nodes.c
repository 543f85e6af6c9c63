/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/setup_nodes.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/address.h"

#define BETWEEN ", "

static int take(const char *word, size_t length, struct setup_answers_node *node, struct err *err)
{
    const size_t name = strcspn(word, "=") < length ? strcspn(word, "=") : 0;
    const char *host = word + name + (name > 0);
    const size_t host_length = length - name - (name > 0);
    struct address address;
    char text[64] = "";

    if (name >= sizeof(node->name))
        return err_set(err, EINVAL, "the name of node %.*s is too long", (int)name, word);
    if (host_length < sizeof(text))
        memcpy(text, host, host_length);
    if (address_parse(text, &address) < 0)
        return err_set(err, EINVAL,
                       "node \"%.*s\" must be an address as in 10.0.0.11, or n1=10.0.0.11",
                       (int)MIN(length, 80), word);
    snprintf(node->name, sizeof(node->name), "%.*s", (int)name, word);
    address_format_host(&address, node->address);
    return 0;
}

int setup_nodes_parse(const char *text, struct setup_answers *answers, struct err *err)
{
    struct setup_answers_node nodes[SETUP_ANSWERS_NODES] = {{.name = ""}};
    size_t count = 0;

    for (const char *at = text + strspn(text, BETWEEN); *at; at += strspn(at, BETWEEN)) {
        const size_t length = strcspn(at, BETWEEN);
        if (count == SETUP_ANSWERS_NODES)
            return err_set(err, EINVAL, "there are more than %d nodes", SETUP_ANSWERS_NODES);
        const int failed = take(at, length, &nodes[count++], err);
        if (failed < 0)
            return failed;
        at += length;
    }
    if (count == 0)
        return err_set(err, EINVAL, "there must be a node at least");
    memcpy(answers->nodes, nodes, sizeof(nodes));
    answers->node_count = count;
    return 0;
}

void setup_nodes_format(const struct setup_answers *answers, char *text, size_t size_bytes)
{
    size_t used = 0;

    text[0] = '\0';
    for (size_t at = 0; at < answers->node_count && used < size_bytes; at++)
        used += (size_t)snprintf(text + used, size_bytes - used, "%s%s", at ? " " : "",
                                 answers->nodes[at].address);
}

static const char *known_name(const struct setup_answers *known, const char *address)
{
    for (size_t at = 0; at < known->node_count; at++)
        if (strcmp(known->nodes[at].address, address) == 0)
            return known->nodes[at].name;
    return "";
}

void setup_nodes_name(struct setup_answers *answers, const struct setup_answers *known)
{
    for (size_t at = 0; at < answers->node_count; at++) {
        struct setup_answers_node *node = &answers->nodes[at];
        if (node->name[0] == '\0')
            snprintf(node->name, sizeof(node->name), "%s", known_name(known, node->address));
        if (node->name[0] == '\0')
            snprintf(node->name, sizeof(node->name), "n%zu", at + 1);
    }
}
