/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/nodes/states.h"

#include <errno.h>
#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/daemon.h"

static const char *get_string(struct json_object *row, const char *key)
{
    const char *value = json_object_get_string(json_object_object_get(row, key));

    return value ? value : "";
}

static void parse_row(struct json_object *row, struct admin_node_state *state)
{
    state->is_reachable = strcmp(get_string(row, "reachable"), "true") == 0;
    state->is_active = strcasecmp(get_string(row, "role"), "Active") == 0;
    /* The mode may be followed by ", paused". */
    for (enum operator_mode mode = 0; mode < OPERATOR_MODE_COUNT; mode++)
        if (string_has_prefix(get_string(row, "mode"), operator_mode_name(mode)))
            state->mode = mode;
}

int admin_states_query(const struct settings *settings,
                       struct admin_node_state ret_states[SETTINGS_NODES_MAX], struct err *err)
{
    CLEANUP(cleanup_free_string) char *output = NULL;
    const int r = admin_daemon_command(settings, &output, err, "-j show nodes");

    if (r < 0)
        return r;
    for (size_t i = 0; i < SETTINGS_NODES_MAX; i++)
        ret_states[i] = (struct admin_node_state){.mode = OPERATOR_MODE_COUNT};
    struct json_object *rows = json_tokener_parse(output);
    const size_t count =
        json_object_is_type(rows, json_type_array) ? json_object_array_length(rows) : 0;
    for (size_t i = 0; i < count; i++) {
        struct json_object *row = json_object_array_get_idx(rows, i);
        const int node = settings_find_node(settings, get_string(row, "name"));

        if (node != SETTINGS_NO_NODE)
            parse_row(row, &ret_states[node]);
    }
    json_object_put(rows);
    return count > 0 ? 0 : err_set(err, EPROTO, "reghad did not list the nodes");
}
