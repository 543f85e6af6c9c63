/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import_rival.h"

#include <errno.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "base/os/process.h"
#include "supervisord/import/import_text.h"
#include "supervisord/import/import_word.h"
#include "supervisord/settings/router_family.h"

#define PROTOCOL_VRRP 112
#define NOBODY        ((unsigned)-1)
#define LINE_BYTES    512
#define ROWS_MAX      4096

static const char *const tables[] = {"/proc/self/net/raw", "/proc/self/net/raw6"};

/* "sl local:protocol remote:port st tx:rx tr:when retransmits uid ...", proc(5). */
bool import_rival_has_socket(const char *table, unsigned protocol, unsigned uid)
{
    unsigned owner, number;

    if (sscanf(table, " %*[^:]: %*[0-9A-Fa-f]:%4x %*s %*s %*s %*s %*s %u", &number, &owner) != 2)
        return false;
    return number == protocol && owner != uid;
}

static bool find_socket(unsigned uid)
{
    char line[LINE_BYTES];
    bool found = false;

    for (size_t at = 0; at < ARRAY_SIZE(tables) && !found; at++) {
        FILE *const in = fopen(tables[at], "re");
        for (unsigned row = 0; in && row < ROWS_MAX && !found && fgets(line, sizeof(line), in);
             row++)
            found = import_rival_has_socket(line, PROTOCOL_VRRP, uid);
        if (in)
            fclose(in);
    }
    return found;
}

/* The user of regha-vrrp; NOBODY where there is none. */
static unsigned own_user(void)
{
    const struct passwd *const entry = getpwnam(PROCESS_VRRP_USER);

    return entry ? entry->pw_uid : NOBODY;
}

static int64_t mtime_ns(void)
{
    struct stat stat_now;

    if (stat(IMPORT_RIVAL_PATH, &stat_now) < 0)
        return 0;
    return stat_now.st_mtim.tv_sec * NS_PER_S + stat_now.st_mtim.tv_nsec;
}

static bool names_ipv6(const struct import_node *line)
{
    struct address address;

    for (size_t at = 0; at < line->word_count; at++)
        if (address_parse(line->words[at], &address) == 0 && address.family == AF_INET6)
            return true;
    return false;
}

static void take_statement(const struct import_node *node, struct import_vrid *vrid)
{
    const char *const keyword = node->words[0], *const word = import_tree_word(node, 1);
    int64_t number;

    if (strcmp(keyword, "virtual_ipaddress") == 0) {
        for (const struct import_node *line = node->first; line != NULL; line = line->next)
            vrid->family = names_ipv6(line) ? AF_INET6 : vrid->family;
    } else if (word == NULL) {
        return;
    } else if (strcmp(keyword, "interface") == 0 && strlen(word) < IFNAMSIZ) {
        memcpy(vrid->interface, word, strlen(word) + 1);
    } else if (strcmp(keyword, "virtual_router_id") == 0 && import_word_number(word, &number) &&
               number >= 1 && number <= UINT8_MAX) {
        vrid->vrid = (uint8_t)number;
    }
}

/* The statement after `node` in the file, while that is within `block`; else NULL. */
static const struct import_node *find_next(const struct import_node *node,
                                           const struct import_node *block)
{
    if (node->first != NULL)
        return node->first;
    while (node != block && node->next == NULL)
        node = node->parent;
    return node != block ? node->next : NULL;
}

static bool is_instance(const struct import_node *node)
{
    return node->word_count > 0 && strcmp(node->words[0], "vrrp_instance") == 0;
}

/* keepalived reads the lines of a block that it does not know, so statements count at any depth. */
int import_rival_read(const struct import_host *host, const char *path,
                      struct import_vrids *ret_vrids, struct err *err)
{
    struct arena *const arena = arena_new();
    struct import_notes notes = {.arena = arena}; /* what is wrong in it is keepalived's to say */
    const struct import_text_params params = {
        .path = path, .id = host->name, .host = host, .arena = arena, .notes = &notes};

    if (arena == NULL)
        return err_set(err, ENOMEM, "no memory");
    const struct import_node *const root = import_text_read(&params, err);
    ret_vrids->count = 0;
    for (const struct import_node *node = root;
         node != NULL && ret_vrids->count < IMPORT_RIVAL_VRIDS; node = find_next(node, root)) {
        struct import_vrid vrid = {.family = AF_INET};
        if (!is_instance(node))
            continue;
        for (const struct import_node *line = node->first; line != NULL && !is_instance(line);
             line = find_next(line, node))
            take_statement(line, &vrid);
        if (vrid.vrid != 0)
            ret_vrids->list[ret_vrids->count++] = vrid;
    }
    arena_free(arena);
    return root != NULL ? 0 : -EACCES;
}

static bool read_again(struct import_rival *rival)
{
    const int64_t now_ns = mtime_ns();
    const struct import_host host = import_host_here();
    struct err err;

    if (rival->is_there && rival->is_read && rival->read_mtime_ns == now_ns)
        return false;
    const bool was_read = rival->is_read;
    rival->is_read =
        now_ns != 0 && import_rival_read(&host, IMPORT_RIVAL_PATH, &rival->vrids, &err) == 0;
    rival->read_mtime_ns = now_ns;
    return rival->is_read || was_read;
}

bool import_rival_look(struct import_rival *rival)
{
    const bool was_there = rival->is_there;

    if (!rival->knows_user)
        rival->uid = own_user(); /* asked once, for the answer may take its time */
    rival->knows_user = true;
    /* Without regha-vrrp's user its sockets cannot be told from another daemon's. */
    if (rival->uid == NOBODY || !find_socket(rival->uid)) {
        rival->is_there = rival->is_read = false;
        return was_there;
    }
    const bool has_changed = read_again(rival);
    rival->is_there = true;
    return has_changed || !was_there;
}

bool import_rival_holds(const struct import_rival *rival, const struct vrrp_params *params)
{
    if (!rival->is_there || !rival->is_read)
        return false;
    for (size_t at = 0; at < rival->vrids.count; at++) {
        const struct import_vrid *const entry = &rival->vrids.list[at];
        if (entry->vrid == params->vrid && router_family_count(params, entry->family) > 0 &&
            (entry->interface[0] == '\0' || params->interface[0] == '\0' ||
             strcmp(entry->interface, params->interface) == 0))
            return true;
    }
    return false;
}
