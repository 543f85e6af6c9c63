/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/model/nodes.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/net/address.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"

#define NODE_LIST_SEPARATORS ", "

/* The resolver would take a mistyped address, such as 10.0.11, for a short form of another one. */
static bool is_host_name(const char *text)
{
    for (const char *c = text; *c != '\0'; c++)
        if (!ascii_is_alnum_or(*c, c == text ? "" : ".-_"))
            return false;
    return text[strspn(text, "0123456789.")] != '\0';
}

static int parse_node(const char *token, size_t length, struct setup_answers_node *node,
                      struct err *err)
{
    const size_t name_length = strcspn(token, "=") < length ? strcspn(token, "=") : 0;
    const char *host = token + name_length + (name_length > 0);
    const size_t host_length = length - name_length - (name_length > 0);
    struct address address;
    char text[sizeof(node->host)] = "";

    if (name_length >= sizeof(node->name))
        return err_set(err, EINVAL, "the name of node %.*s is too long", (int)name_length, token);
    if (host_length < sizeof(text))
        memcpy(text, host, host_length);
    if (address_parse(text, &address) == 0)
        address_format_host(&address, node->address);
    else if (is_host_name(text))
        memcpy(node->host, text, sizeof(text));
    else
        return err_set(
            err, EINVAL,
            "node \"%.*s\" must be an IP address or a host name, such as 10.0.0.11 or n1=10.0.0.11",
            (int)length, token);
    snprintf(node->name, sizeof(node->name), "%.*s", (int)name_length, token);
    return 0;
}

int setup_nodes_parse(const char *text, struct setup_answers *answers, struct err *err)
{
    struct setup_answers_node nodes[SETUP_ANSWERS_NODES_MAX] = {{.name = ""}};
    size_t count = 0;

    for (const char *p = text + strspn(text, NODE_LIST_SEPARATORS); *p;
         p += strspn(p, NODE_LIST_SEPARATORS)) {
        const size_t length = strcspn(p, NODE_LIST_SEPARATORS);
        if (count == SETUP_ANSWERS_NODES_MAX)
            return err_set(err, EINVAL, "there are more than %d nodes", SETUP_ANSWERS_NODES_MAX);
        const int r = parse_node(p, length, &nodes[count++], err);
        if (r < 0)
            return r;
        p += length;
    }
    if (count == 0)
        return err_set(err, EINVAL, "the list of nodes is empty");
    memcpy(answers->nodes, nodes, sizeof(nodes));
    answers->node_count = count;
    return 0;
}

void setup_nodes_format(const struct setup_answers *answers, char *text, size_t size_bytes)
{
    struct strbuf list = strbuf_from_buffer(text, size_bytes);

    for (size_t i = 0; i < answers->node_count; i++) {
        const struct setup_answers_node *node = &answers->nodes[i];

        strbuf_add_item(&list, " ", "%s%s%s", node->name, node->name[0] != '\0' ? "=" : "",
                        node->address);
    }
}

static void name_after_host(const struct setup_answers *answers, struct setup_answers_node *node)
{
    char name[sizeof(node->name)];

    if (strbuf_format_exact(name, sizeof(name), "%.*s", (int)strcspn(node->host, "."),
                            node->host) >= 0 &&
        !setup_answers_find_node(answers, name))
        memcpy(node->name, name, sizeof(name));
}

void setup_nodes_assign_names(struct setup_answers *answers,
                              const struct setup_answers *configured_values)
{
    for (size_t i = 0; i < answers->node_count; i++) {
        struct setup_answers_node *node = &answers->nodes[i];
        const struct setup_answers_node *configured =
            setup_answers_find_address(configured_values, node->address);
        if (node->name[0] == '\0' && configured)
            memcpy(node->name, configured->name, sizeof(node->name));
    }
    for (size_t i = 0; i < answers->node_count; i++)
        if (answers->nodes[i].name[0] == '\0')
            name_after_host(answers, &answers->nodes[i]);
    for (size_t i = 0; i < answers->node_count; i++) {
        char name[sizeof(answers->nodes[i].name)];
        for (size_t number = i + 1; answers->nodes[i].name[0] == '\0'; number++) {
            snprintf(name, sizeof(name), "n%zu", number);
            if (!setup_answers_find_node(answers, name))
                memcpy(answers->nodes[i].name, name, sizeof(name));
        }
    }
}
