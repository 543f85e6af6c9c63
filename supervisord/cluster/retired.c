/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/retired.h"

#include <stdio.h>

#include <sodium.h>

#include "base/strbuf.h"
#include "supervisord/settings/model/router_family.h"

#define KEY_DIGITS (2 * REQUEST_CRYPTO_KEY_BYTES)

static_assert(SETTINGS_NAME_BYTES == 32, "parse_line() reads a name of 31 bytes");

static bool parse_key(const char *hex, struct request_crypto_key *ret_key)
{
    return strnlen(hex, KEY_DIGITS) == KEY_DIGITS &&
           sodium_hex2bin(ret_key->bytes, sizeof(ret_key->bytes), hex, KEY_DIGITS, NULL, NULL,
                          NULL) == 0;
}

static void add_key(struct retired *retired, const struct request_crypto_key *key)
{
    if (retired->key_count == RETIRED_KEYS_MAX)
        memmove(retired->keys, retired->keys + 1, --retired->key_count * sizeof(*key));
    retired->keys[retired->key_count++] = *key;
}

static void remove_node(struct retired *retired, size_t i)
{
    retired->node_count--;
    memmove(retired->nodes + i, retired->nodes + i + 1,
            (retired->node_count - i) * sizeof(retired->nodes[0]));
}

static void add_node(struct retired *retired, const struct retired_node *node)
{
    if (retired->node_count == RETIRED_NODES_MAX)
        remove_node(retired, 0);
    retired->nodes[retired->node_count++] = *node;
}

static void parse_line(const char *line, struct retired *retired)
{
    struct request_crypto_key key;
    struct retired_node node = {.name = ""};
    char address[64], key_state[16];

    if (string_has_prefix(line, "key ") && parse_key(line + strlen("key "), &key))
        add_key(retired, &key);
    if (sscanf(line, "node%*[ ]%63[^ \n]%*[ ]%15[^ \n]%*[ ]%31[ -~]", address, key_state,
               node.name) == 3 &&
        address_parse(address, &node.address) == 0) {
        node.has_current_key = strcmp(key_state, "current-key") == 0;
        add_node(retired, &node);
    }
}

void retired_parse(const char *text, struct retired *ret_retired)
{
    memset(ret_retired, 0, sizeof(*ret_retired));
    for (const char *line = text; *line != '\0'; line += *line == '\n') {
        parse_line(line, ret_retired);
        line += strcspn(line, "\n");
    }
}

void retired_format(const struct retired *retired, char text[RETIRED_TEXT_BYTES])
{
    struct strbuf buf = strbuf_from_buffer(text, RETIRED_TEXT_BYTES);
    char hex[KEY_DIGITS + 1], address[ADDRESS_TEXT_BYTES];

    strbuf_add(&buf, "# Former keys and nodes, recorded by regha; see regha-security(7).\n");
    for (size_t i = 0; i < retired->key_count; i++)
        strbuf_format(&buf, "key %s\n",
                      sodium_bin2hex(hex, sizeof(hex), retired->keys[i].bytes, KEY_DIGITS / 2));
    for (size_t i = 0; i < retired->node_count; i++)
        strbuf_format(
            &buf, "node %s %s %s\n", address_format_host(&retired->nodes[i].address, address),
            retired->nodes[i].has_current_key ? "current-key" : "old-key", retired->nodes[i].name);
}

const struct retired_node *retired_find_node(const struct retired *retired,
                                             const struct address *address)
{
    for (size_t i = 0; i < retired->node_count; i++)
        if (address_is_same(&retired->nodes[i].address, address))
            return &retired->nodes[i];
    return NULL;
}

bool retired_update_nodes(struct retired *retired, const struct settings *old,
                          const struct settings *new)
{
    bool is_changed = false;

    for (size_t i = retired->node_count; i-- > 0;)
        if (router_family_is_node_address(new, &retired->nodes[i].address)) {
            remove_node(retired, i);
            is_changed = true;
        }
    for (size_t i = 0; i < old->node_count; i++) {
        struct retired_node node = {.address = old->nodes[i].address, .has_current_key = true};

        if (router_family_is_node_address(new, &node.address))
            continue;
        memcpy(node.name, old->nodes[i].name, sizeof(node.name));
        add_node(retired, &node);
        is_changed = true;
    }
    return is_changed;
}

bool retired_update_keys(struct retired *retired, const char *old_hex, const char *new_hex)
{
    struct request_crypto_key old, new;

    if (!parse_key(old_hex, &old) || !parse_key(new_hex, &new) ||
        sodium_memcmp(old.bytes, new.bytes, sizeof(old.bytes)) == 0)
        return false;
    const struct request_crypto_key subkey = request_crypto_derive_subkey(old.bytes);
    add_key(retired, &subkey);
    for (size_t i = 0; i < retired->node_count; i++)
        retired->nodes[i].has_current_key = false;
    return true;
}
