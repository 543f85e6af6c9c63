/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/bundle/users.h"

#include <string.h>

#include "base/text/htpasswd_fault.h"
#include "registry-launcher/params.h"

#define DIRECTORY_VOLUME REGISTRY_BUNDLE_PLACEHOLDER ":" REGISTRY_BUNDLE_PLACEHOLDER

bool registry_bundle_users_is_well_formed(const struct bundle_item *users)
{
    return !htpasswd_fault_find(users->data, users->data_bytes).is_fatal;
}

/* The option "O" makes an overlay, in which changes of the directory need not be visible. */
static bool mounts_directory(const char *argument)
{
    const char *volume = strstr(argument, DIRECTORY_VOLUME);
    const char *options = volume ? volume + strlen(DIRECTORY_VOLUME) : NULL;

    return options && (options[0] == '\0' || (options[0] == ':' && !strchr(options, 'O')));
}

/*
 * A container that mounts the file itself keeps the former file after a rename, and an unknown
 * command may have made a copy.
 */
static bool sees_replaced_file(const struct bundle *bundle, const char *path)
{
    const struct bundle_item *arguments = bundle->items, *end = bundle->items + bundle->count;
    bool has_directory = false;
    size_t count = 0;

    while (arguments->kind != BUNDLE_ITEM_ARGUMENT) /* Every bundle has an argument. */
        arguments++;
    for (; arguments + count < end && arguments[count].kind == BUNDLE_ITEM_ARGUMENT; count++) {
        const char *text = arguments[count].data;

        if (strstr(text, path) || (strstr(text, REGISTRY_BUNDLE_PLACEHOLDER "/") &&
                                   strcmp(text, REGISTRY_BUNDLE_CONFIG_PATH) != 0))
            return false;
        has_directory |= mounts_directory(text);
    }
    if (strcmp(arguments[count - 1].data, REGISTRY_BUNDLE_CONFIG_PATH) != 0)
        return false;
    if (registry_params_is_container_engine(arguments[0].data))
        return has_directory;
    return count == 3 && strcmp(arguments[1].data, "serve") == 0;
}

bool registry_bundle_users_can_skip_restart(const struct bundle *running, const struct bundle *next,
                                            size_t users_item)
{
    if (running->count != next->count || users_item >= next->count ||
        next->items[users_item].kind != BUNDLE_ITEM_FILE)
        return false;
    for (size_t i = 0; i < next->count; i++) {
        const struct bundle_item *a = &running->items[i], *b = &next->items[i];

        if (a->kind != b->kind || strcmp(a->name, b->name) != 0 ||
            (i != users_item &&
             (a->data_bytes != b->data_bytes || memcmp(a->data, b->data, a->data_bytes) != 0)))
            return false;
    }
    return registry_bundle_users_is_well_formed(&next->items[users_item]) &&
           sees_replaced_file(next, next->items[users_item].name);
}
