/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/keepalived/other_daemon.h"

#include <errno.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/monotime.h"
#include "base/os/process.h"
#include "supervisord/keepalived/text.h"
#include "supervisord/keepalived/token.h"
#include "supervisord/settings/model/router_family.h"

#define PROTOCOL_VRRP         112
#define NO_UID                ((unsigned)-1)
#define LINE_BYTES            512
#define SOCKET_TABLE_ROWS_MAX 4096

static const char *const raw_socket_tables[] = {"/proc/self/net/raw", "/proc/self/net/raw6"};

/*
 * The row format is "sl local:protocol remote:port st tx:rx tr:when retransmits uid ..."; see
 * proc(5).
 */
bool keepalived_other_daemon_is_other_user_socket(const char *row, unsigned protocol, unsigned uid)
{
    unsigned socket_uid, socket_protocol;

    if (sscanf(row, " %*[^:]: %*[0-9A-Fa-f]:%4x %*s %*s %*s %*s %*s %u", &socket_protocol,
               &socket_uid) != 2)
        return false;
    return socket_protocol == protocol && socket_uid != uid;
}

static bool has_other_vrrp_socket(unsigned uid)
{
    char line[LINE_BYTES];
    bool found = false;

    for (size_t i = 0; i < ARRAY_SIZE(raw_socket_tables) && !found; i++) {
        CLEANUP(cleanup_fclose) FILE *table_file = fopen(raw_socket_tables[i], "re");
        for (unsigned row = 0; table_file && row < SOCKET_TABLE_ROWS_MAX && !found &&
                               fgets(line, sizeof(line), table_file);
             row++)
            found = keepalived_other_daemon_is_other_user_socket(line, PROTOCOL_VRRP, uid);
    }
    return found;
}

/* Returns the uid of regha-vrrp, or NO_UID if that user does not exist. */
static unsigned lookup_regha_vrrp_uid(void)
{
    const struct passwd *const entry = getpwnam(PROCESS_VRRP_DAEMON_USER);

    return entry ? entry->pw_uid : NO_UID;
}

static int64_t get_config_mtime_ns(void)
{
    struct stat st;

    if (stat(KEEPALIVED_CONF, &st) < 0)
        return 0;
    return st.st_mtim.tv_sec * NS_PER_S + st.st_mtim.tv_nsec;
}

static bool has_ipv6_address(const struct keepalived_statement *line)
{
    struct address address;

    for (size_t i = 0; i < line->token_count; i++)
        if (address_parse(line->tokens[i], &address) == 0 && address.family == AF_INET6)
            return true;
    return false;
}

static void parse_instance_statement(const struct keepalived_statement *statement,
                                     struct keepalived_vrid_entry *vrid)
{
    const char *const keyword = statement->tokens[0], *const token =
                                                          keepalived_tree_get_token(statement, 1);
    int64_t number;

    if (strcmp(keyword, "virtual_ipaddress") == 0) {
        for (const struct keepalived_statement *line = statement->first_child; line != NULL;
             line = line->next)
            vrid->family = has_ipv6_address(line) ? AF_INET6 : vrid->family;
    } else if (token == NULL) {
        return;
    } else if (strcmp(keyword, "interface") == 0 && strlen(token) < IFNAMSIZ) {
        memcpy(vrid->interface, token, strlen(token) + 1);
    } else if (strcmp(keyword, "virtual_router_id") == 0 &&
               keepalived_token_parse_number(token, &number) && number >= 1 &&
               number <= UINT8_MAX) {
        vrid->vrid = (uint8_t)number;
    }
}

/* Returns the next statement in file order within `block`, or NULL. */
static const struct keepalived_statement *
find_next_statement(const struct keepalived_statement *statement,
                    const struct keepalived_statement *block)
{
    if (statement->first_child != NULL)
        return statement->first_child;
    while (statement != block && statement->next == NULL)
        statement = statement->parent;
    return statement != block ? statement->next : NULL;
}

static bool is_vrrp_instance(const struct keepalived_statement *statement)
{
    return statement->token_count > 0 && strcmp(statement->tokens[0], "vrrp_instance") == 0;
}

/*
 * keepalived also reads the content of unknown blocks, so vrrp_instance blocks are searched at any
 * depth.
 */
int keepalived_other_daemon_read_vrids(const struct keepalived_host_ops *host, const char *path,
                                       struct keepalived_vrid_list *ret_vrids, struct err *err)
{
    struct arena *const arena = arena_new();
    /* The diagnostics are discarded, because keepalived reports its own errors. */
    struct keepalived_diag_list diags = {.arena = arena};
    const struct keepalived_text_params params = {
        .path = path, .node_name = host->name, .host = host, .arena = arena, .diags = &diags};

    if (arena == NULL)
        return err_set(err, ENOMEM, "out of memory");
    const struct keepalived_statement *const root = keepalived_text_parse_file(&params, err);
    ret_vrids->count = 0;
    for (const struct keepalived_statement *statement = root;
         statement != NULL && ret_vrids->count < KEEPALIVED_VRIDS_MAX;
         statement = find_next_statement(statement, root)) {
        struct keepalived_vrid_entry vrid = {.family = AF_INET};
        if (!is_vrrp_instance(statement))
            continue;
        for (const struct keepalived_statement *line = statement->first_child;
             line != NULL && !is_vrrp_instance(line); line = find_next_statement(line, statement))
            parse_instance_statement(line, &vrid);
        if (vrid.vrid != 0)
            ret_vrids->list[ret_vrids->count++] = vrid;
    }
    arena_free(arena);
    return root != NULL ? 0 : -EACCES;
}

static bool reload_vrids(struct keepalived_other_vrrp_daemon *daemon_state)
{
    const int64_t current_mtime_ns = get_config_mtime_ns();
    const struct keepalived_host_ops host = keepalived_host_get_local_ops();
    struct err err;

    if (daemon_state->is_running && daemon_state->has_vrids &&
        daemon_state->last_config_mtime_ns == current_mtime_ns)
        return false;
    const bool had_vrids = daemon_state->has_vrids;
    daemon_state->has_vrids =
        current_mtime_ns != 0 &&
        keepalived_other_daemon_read_vrids(&host, KEEPALIVED_CONF, &daemon_state->vrids, &err) == 0;
    daemon_state->last_config_mtime_ns = current_mtime_ns;
    return daemon_state->has_vrids || had_vrids;
}

bool keepalived_other_daemon_poll(struct keepalived_other_vrrp_daemon *daemon_state)
{
    const bool was_running = daemon_state->is_running;

    if (!daemon_state->has_looked_up_uid)
        daemon_state->regha_vrrp_uid =
            lookup_regha_vrrp_uid(); /* Looked up only once, because the lookup may be slow. */
    daemon_state->has_looked_up_uid = true;
    /*
     * If the regha-vrrp user does not exist, regha-vrrp's sockets cannot be distinguished from
     * another daemon's.
     */
    if (daemon_state->regha_vrrp_uid == NO_UID ||
        !has_other_vrrp_socket(daemon_state->regha_vrrp_uid)) {
        daemon_state->is_running = daemon_state->has_vrids = false;
        return was_running;
    }
    const bool has_changed = reload_vrids(daemon_state);
    daemon_state->is_running = true;
    return has_changed || !was_running;
}

bool keepalived_other_daemon_uses_vrid(const struct keepalived_other_vrrp_daemon *daemon_state,
                                       const struct vrrp_params *params)
{
    if (!daemon_state->is_running || !daemon_state->has_vrids)
        return false;
    for (size_t i = 0; i < daemon_state->vrids.count; i++) {
        const struct keepalived_vrid_entry *const entry = &daemon_state->vrids.list[i];
        if (entry->vrid == params->vrid &&
            router_family_count_addresses(params, entry->family) > 0 &&
            (entry->interface[0] == '\0' || params->interface[0] == '\0' ||
             strcmp(entry->interface, params->interface) == 0))
            return true;
    }
    return false;
}
