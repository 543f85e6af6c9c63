/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import_notify.h"

#include <string.h>
#include <strings.h>

#include "base/macro.h"
#include "supervisord/import/import_rule.h"
#include "supervisord/import/import_word.h"

#define PROGRAM "/etc/regha/notify-%s" /* its instance */

static const struct {
    const char *keyword;
    const char *pattern; /* of the shell, for the third argument */
} states[IMPORT_STATES] = {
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

static size_t state_of(const char *keyword)
{
    size_t at = 0;

    while (at < IMPORT_STATES && strcmp(states[at].keyword, keyword) != 0)
        at++;
    return at;
}

static bool is_printable(const char *text)
{
    for (; *text != '\0'; text++)
        if ((unsigned char)*text < ' ' || *text == 0x7f)
            return false;
    return true;
}

/* "notify_master /x.sh MASTER": the second word is a user, and nobody is called so. */
static bool is_state(const char *word)
{
    static const char *const names[] = {"master", "backup", "fault", "stop"};
    size_t at = 0;

    while (word != NULL && at < ARRAY_SIZE(names) && strcasecmp(word, names[at]) != 0)
        at++;
    return word != NULL && at < ARRAY_SIZE(names);
}

void import_notify_take(struct import_source *source, const struct import_node *node, void *target)
{
    struct import_router *const router = target;
    const size_t state = state_of(node->words[0]);
    const char *const command = import_tree_word(node, 1);

    if (command == NULL || command[0] == '\0' || state == IMPORT_STATES || !is_printable(command)) {
        import_rule_note(source, IMPORT_NOTE_BROKEN, node, "names no script");
        return;
    }
    if (import_word_has_curly_quote(command)) {
        import_rule_note(source, IMPORT_NOTE_BROKEN, node, IMPORT_WORD_CURLY_QUOTES);
        return;
    }
    if (is_state(import_tree_word(node, 2))) {
        import_rule_note(source, IMPORT_NOTE_BROKEN, node,
                         "left out, as by keepalived: its second word is a user, and there is none "
                         "of this name; a command with arguments stands in quotes");
        return;
    }
    if (router->scripts[state].text != NULL) {
        import_rule_note(source, IMPORT_NOTE_LEFT_OUT, node,
                         "keepalived ignores it: the first line of the kind counts");
        return;
    }
    router->scripts[state] = (struct import_value){command, node->place};
    router->script_user[state] = import_tree_word(node, 2);
    if (node->word_count > 2)
        import_rule_note(source, IMPORT_NOTE_CHANGED, node,
                         "its user: all programs run as hook_user, regha-hook if nothing is said; "
                         "where there is no such user keepalived ignores the line");
}

static const char *plain_notify(const struct import_router *router)
{
    const char *const any = router->scripts[IMPORT_STATE_ANY].text;

    return any != NULL && any[0] == '/' && strpbrk(any, " \t'\"\\$;|&<>") == NULL ? any : NULL;
}

/* Whether the path is of a program that must be saved first. */
static bool is_made(const struct import_router *router)
{
    for (size_t at = 0; at < IMPORT_STATE_ANY; at++)
        if (router->scripts[at].text != NULL)
            return true;
    return router->scripts[IMPORT_STATE_ANY].text != NULL && plain_notify(router) == NULL;
}

const char *import_notify_path(struct arena *arena, const struct import_router *router)
{
    if (is_made(router))
        return import_model_format(arena, "\"" PROGRAM "\"", router->name);
    const char *const plain = plain_notify(router);
    return plain != NULL ? import_model_quote(arena, plain) : NULL;
}

void import_notify_judge(const struct import_config *config, const struct import_host *host,
                         struct import_notes *notes)
{
    char found[IMPORT_HOST_PATH_BYTES];

    for (const struct import_router *router = config->routers; router; router = router->next) {
        const char *const path = import_model_format(notes->arena, PROGRAM, router->name);
        if (is_made(router) && path != NULL && host->find_program(host->owner, path, found) < 0)
            import_note_add(notes, IMPORT_NOTE_BY_HAND, router->place, path,
                            "is not there: save it on every node as it is printed, mode 0755");
    }
}

void import_notify_write(const struct import_router *router, FILE *out)
{
    if (!is_made(router))
        return;
    fprintf(out, "\n# To be saved as " PROGRAM ", mode 0755; it is told each change:\n#\n",
            router->name);
    fputs("#     #!/bin/sh\n#     # Arguments: INSTANCE name state priority.\n#     case $3 in\n",
          out);
    for (size_t at = 0; at < IMPORT_STATE_ANY; at++)
        if (router->scripts[at].text != NULL)
            fprintf(out, "#     %s) %s ;;\n", states[at].pattern, router->scripts[at].text);
    fputs("#     esac\n", out);
    if (router->scripts[IMPORT_STATE_ANY].text != NULL)
        fprintf(out, "#     %s \"$@\"\n", router->scripts[IMPORT_STATE_ANY].text);
}
