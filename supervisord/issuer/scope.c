/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/scope.h"

#include <string.h>

#include "base/text/ascii.h"

#define REPOSITORY_ACTIONS (ISSUER_ACTION_PULL | ISSUER_ACTION_PUSH | ISSUER_ACTION_DELETE)

struct span {
    const char *start, *end;
};

static bool equals(struct span span, const char *string)
{
    const size_t length = (size_t)(span.end - span.start);

    return length == strlen(string) && memcmp(span.start, string, length) == 0;
}

/* Removes the text up to the first `separator`, or else all text, from `rest` and returns it. */
static struct span take_until(struct span *rest, char separator)
{
    const char *found = memchr(rest->start, separator, (size_t)(rest->end - rest->start));
    const struct span part = {rest->start, found ? found : rest->end};

    rest->start = found ? found + 1 : rest->end;
    return part;
}

/*
 * Each component begins and ends with a letter or a digit, so none is empty or "..". The registry
 * accepts a host and a port as the first component, and checks the rest of the grammar itself.
 */
static bool is_repository_name(struct span name)
{
    const char *punctuation = "._-:";

    if (name.start == name.end || name.end - name.start >= ISSUER_SCOPE_NAME_BYTES ||
        name.end[-1] == '/')
        return false;
    while (name.start < name.end) {
        const struct span component = take_until(&name, '/');

        if (component.start == component.end || !ascii_is_alnum_or(component.start[0], "") ||
            !ascii_is_alnum_or(component.end[-1], ""))
            return false;
        for (const char *p = component.start; p < component.end; p++)
            if (!ascii_is_alnum_or(*p, punctuation))
                return false;
        punctuation = "._-";
    }
    return true;
}

const char *issuer_scope_get_action_name(unsigned action)
{
    switch (action) {
    case ISSUER_ACTION_PULL:
        return "pull";
    case ISSUER_ACTION_PUSH:
        return "push";
    case ISSUER_ACTION_DELETE:
        return "delete";
    default:
        return "*";
    }
}

/* skopeo requests "*" for a deletion. A token never contains it for a repository. */
static unsigned parse_actions(struct span list)
{
    unsigned actions = 0;

    while (list.start < list.end) {
        const struct span word = take_until(&list, ',');

        for (unsigned action = 1; action & REPOSITORY_ACTIONS; action <<= 1)
            if (equals(word, "*") || equals(word, issuer_scope_get_action_name(action)))
                actions |= action;
    }
    return actions;
}

static bool parse_scope(struct span text, struct issuer_scope *ret_scope)
{
    if (equals(text, "registry:catalog:*")) {
        *ret_scope = (struct issuer_scope){"catalog", ISSUER_ACTION_CATALOG};
        return true;
    }
    const struct span type = take_until(&text, ':');
    const char *colon = memrchr(text.start, ':', (size_t)(text.end - text.start));
    const bool is_repository = equals(type, "repository") || equals(type, "repository(plugin)");
    if (!is_repository || !colon || !is_repository_name((struct span){text.start, colon}))
        return false;
    *ret_scope =
        (struct issuer_scope){.actions = parse_actions((struct span){colon + 1, text.end})};
    memcpy(ret_scope->name, text.start, (size_t)(colon - text.start));
    return ret_scope->actions != 0;
}

/* A repository can have the name "catalog" too. */
static bool is_same_resource(const struct issuer_scope *a, const struct issuer_scope *b)
{
    return (a->actions & ISSUER_ACTION_CATALOG) == (b->actions & ISSUER_ACTION_CATALOG) &&
           strcmp(a->name, b->name) == 0;
}

static void add_scope(struct issuer_scopes *scopes, const struct issuer_scope *scope)
{
    for (size_t i = 0; i < scopes->count; i++) {
        if (is_same_resource(&scopes->items[i], scope)) {
            scopes->items[i].actions |= scope->actions;
            return;
        }
    }
    if (scopes->count < ISSUER_SCOPES_MAX)
        scopes->items[scopes->count++] = *scope;
    else
        scopes->is_truncated = true;
}

void issuer_scope_parse(const char *text, size_t length, struct issuer_scopes *scopes)
{
    struct span rest = {text, text + length};
    struct issuer_scope scope;

    while (rest.start < rest.end)
        if (parse_scope(take_until(&rest, ' '), &scope))
            add_scope(scopes, &scope);
}
