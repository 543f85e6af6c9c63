/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import_translate.h"

#include <string.h>

static struct import_router *find_router(struct import_source *source, const char *written)
{
    struct import_router *router = source->routers;

    while (router != NULL && strcmp(router->written, written) != 0)
        router = router->next;
    return router;
}

/* The names of the members stand one to a line, or all in one. */
static void take_members(struct import_source *source, const struct import_node *node, void *target)
{
    const char *const group = target;

    for (const struct import_node *line = node->first; line != NULL; line = line->next) {
        for (size_t at = 0; at < line->word_count; at++) {
            struct import_router *const router = find_router(source, line->words[at]);
            if (router == NULL)
                import_rule_note(source, IMPORT_NOTE_BROKEN, line, "names no vrrp_instance");
            else if (router->values[IMPORT_KEY_GROUP].text != NULL)
                import_rule_note(source, IMPORT_NOTE_LEFT_OUT, line,
                                 "is in a group already, and the first one counts");
            else
                router->values[IMPORT_KEY_GROUP] = (struct import_value){group, line->place};
        }
    }
}

static const struct import_rule group_rules[] = {
    {"group", .take = take_members, .has_block = true},
    {"track_interface", .kind = IMPORT_NOTE_BY_HAND, .has_block = true,
     .why = "put it to the members: what one of them requires counts for its group"},
    {"track_script track_process", .kind = IMPORT_NOTE_BY_HAND, .has_block = true,
     .why = "put the probe to requires of a member: it counts for its group"},
    {"track_file track_bfd", .kind = IMPORT_NOTE_BY_HAND, .has_block = true,
     .why = "neither a number in a file nor BFD is watched: put a probe to requires of a member"},
    {"notify*", .kind = IMPORT_NOTE_BY_HAND,
     .why =
         "on_transition of a member tells the same, with INSTANCE and its name in place of GROUP"},
    {"smtp_alert", .why = "no mail is sent: alert rules for Prometheus are shipped"},
    {"global_tracking", .why = "what one member requires counts for its group"},
    {"sync_group_tracking_weight", .why = "there are no weights"},
    {.keyword = NULL},
};

/* Scripts with a weight count in a group that says so, and in no other. */
static void take_weights(struct import_source *source, const struct import_node *node,
                         const char *group)
{
    bool has_weights = false;

    for (const struct import_node *line = node->first; line != NULL; line = line->next)
        has_weights |= strcmp(line->words[0], "sync_group_tracking_weight") == 0 ||
                       strcmp(line->words[0], "global_tracking") == 0;
    for (struct import_router *router = source->routers; router != NULL; router = router->next)
        router->has_group_weights |=
            has_weights && import_note_is_same(router->values[IMPORT_KEY_GROUP].text, group);
}

void import_group_take(struct import_source *source, const struct import_node *node, void *target)
{
    const char *const written = import_tree_word(node, 1);
    const char *const name = import_model_name(source->arena, written ? written : "group");

    (void)target;
    if (name == NULL)
        return;
    const char *const quoted = import_model_quote(source->arena, name);
    char *const kept = arena_text(source->arena, quoted);
    if (kept == NULL)
        return;
    import_rule_apply_all(group_rules, source, node, kept);
    take_weights(source, node, kept);
}
