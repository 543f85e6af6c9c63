/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/notify.h"

#include <string.h>
#include <strings.h>

#include "base/macro.h"
#include "supervisord/import/rule.h"
#include "supervisord/import/token.h"

#define WRAPPER_PATH "/etc/regha/notify-%s" /* %s is the name of the instance. */

static const struct {
    const char *keyword;
    /* Shell pattern for the state name, which a notify script receives as $3. */
    const char *pattern;
} states[IMPORT_STATE_COUNT] = {
    [IMPORT_STATE_MASTER] = {"notify_master", "MASTER"},
    [IMPORT_STATE_BACKUP] = {"notify_backup", "BACKUP"},
    [IMPORT_STATE_FAULT] = {"notify_fault", "FAULT"},
    [IMPORT_STATE_STOP] = {"notify_stop", "STOP"},
    [IMPORT_STATE_ANY] = {"notify", "*"},
};

const char *import_notify_keyword(enum import_state state)
{
    return states[state].keyword;
}

static size_t find_state_by_keyword(const char *keyword)
{
    size_t i = 0;

    while (i < IMPORT_STATE_COUNT && strcmp(states[i].keyword, keyword) != 0)
        i++;
    return i;
}

static bool is_printable(const char *text)
{
    for (; *text != '\0'; text++)
        if ((unsigned char)*text < ' ' || *text == 0x7f)
            return false;
    return true;
}

/*
 * Detects "notify_master /x.sh MASTER", where keepalived reads the state as a user name that does
 * not exist.
 */
static bool is_state_name(const char *token)
{
    static const char *const names[] = {"master", "backup", "fault", "stop"};
    size_t i = 0;

    while (token != NULL && i < ARRAY_SIZE(names) && strcasecmp(token, names[i]) != 0)
        i++;
    return token != NULL && i < ARRAY_SIZE(names);
}

void import_notify_handle(struct import_source *source, const struct import_node *node,
                          void *target)
{
    struct import_router *const router = target;
    const size_t state = find_state_by_keyword(node->tokens[0]);
    const char *const command = import_tree_token(node, 1);

    if (command == NULL || command[0] == '\0' || state == IMPORT_STATE_COUNT ||
        !is_printable(command)) {
        import_rule_report(source, IMPORT_DIAG_INVALID, node, "names no script");
        return;
    }
    if (import_token_has_curly_quote(command)) {
        import_rule_report(source, IMPORT_DIAG_INVALID, node, IMPORT_TOKEN_CURLY_QUOTES);
        return;
    }
    if (is_state_name(import_tree_token(node, 2))) {
        import_rule_report(
            source, IMPORT_DIAG_INVALID, node,
            "left out, as by keepalived: its second word is a user, and there is none "
            "of this name; a command with arguments stands in quotes");
        return;
    }
    if (router->scripts[state].text != NULL) {
        import_rule_report(source, IMPORT_DIAG_LEFT_OUT, node,
                           "keepalived ignores it: the first line of the kind counts");
        return;
    }
    router->scripts[state] = (struct import_value){command, node->loc};
    router->script_user[state] = import_tree_token(node, 2);
    if (node->token_count > 2)
        import_rule_report(
            source, IMPORT_DIAG_CHANGED, node,
            "its user: all programs run as hook_user, regha-hook if nothing is said; "
            "where there is no such user keepalived ignores the line");
}

static const char *plain_notify_path(const struct import_router *router)
{
    const char *const script = router->scripts[IMPORT_STATE_ANY].text;

    return script != NULL && script[0] == '/' && strpbrk(script, " \t'\"\\$;|&<>") == NULL ? script
                                                                                           : NULL;
}

/* Returns true if the router needs a generated wrapper script. */
static bool needs_wrapper(const struct import_router *router)
{
    for (size_t i = 0; i < IMPORT_STATE_ANY; i++)
        if (router->scripts[i].text != NULL)
            return true;
    return router->scripts[IMPORT_STATE_ANY].text != NULL && plain_notify_path(router) == NULL;
}

const char *import_notify_path(struct arena *arena, const struct import_router *router)
{
    if (needs_wrapper(router))
        return import_model_format(arena, "\"" WRAPPER_PATH "\"", router->name);
    const char *const plain_path = plain_notify_path(router);
    return plain_path != NULL ? import_model_quote(arena, plain_path) : NULL;
}

void import_notify_check(const struct import_config *config, const struct import_host *host,
                         struct import_diag_list *diags)
{
    char found[IMPORT_HOST_PATH_BYTES];

    for (const struct import_router *router = config->routers; router; router = router->next) {
        const char *const path = import_model_format(diags->arena, WRAPPER_PATH, router->name);
        if (needs_wrapper(router) && path != NULL &&
            host->find_program(host->owner, path, found) < 0)
            import_diag_add(diags, IMPORT_DIAG_MANUAL, router->loc, path,
                            "is not there: save it on every node as it is printed, mode 0755");
    }
}

void import_notify_write(const struct import_router *router, FILE *out)
{
    if (!needs_wrapper(router))
        return;
    fprintf(out, "\n# To be saved as " WRAPPER_PATH ", mode 0755; it is told each change:\n#\n",
            router->name);
    fputs("#     #!/bin/sh\n#     # Arguments: INSTANCE name state priority.\n#     case $3 in\n",
          out);
    for (size_t i = 0; i < IMPORT_STATE_ANY; i++)
        if (router->scripts[i].text != NULL)
            fprintf(out, "#     %s) %s ;;\n", states[i].pattern, router->scripts[i].text);
    fputs("#     esac\n", out);
    if (router->scripts[IMPORT_STATE_ANY].text != NULL)
        fprintf(out, "#     %s \"$@\"\n", router->scripts[IMPORT_STATE_ANY].text);
}
