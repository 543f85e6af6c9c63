/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/ipc/bundle_builder.h"

#include <errno.h>
#include <stdlib.h>

#include "base/arena.h"
#include "base/string_list.h"

int bundle_builder_add(struct bundle *bundle, const struct bundle_item *item, struct err *err)
{
    if (bundle_add(bundle, item))
        return 0;
    return err_set(err, E2BIG, "the registry's configuration has more than %d files and settings",
                   BUNDLE_ITEMS_MAX);
}

static int add_command(struct bundle *bundle, const struct bundle_builder_command *command,
                       struct arena *arena, struct err *err)
{
    char lines[REGISTRY_ENVIRONMENT_FILE_BYTES_MAX + 1];
    struct registry_environment environment;
    int r =
        registry_environment_file_load_and_merge(command->environment, lines, &environment, err);

    STRING_LIST_FOR_EACH (argument, command->argv, command->argv_bytes)
        if (r == 0)
            r = bundle_builder_add(
                bundle, &(struct bundle_item){BUNDLE_ITEM_ARGUMENT, "", argument, strlen(argument)},
                err);
    for (size_t i = 0; r == 0 && i < environment.count; i++) {
        char *value = arena_strdup(arena, environment.variables[i]);
        const char *name = strsep(&value, "=");

        /* Validation guarantees the '=', so NULL means that the copy has failed. */
        if (!value)
            return err_set(err, ENOMEM, "out of memory");
        r = bundle_builder_add(
            bundle, &(struct bundle_item){BUNDLE_ITEM_ENV_VARIABLE, name, value, strlen(value)},
            err);
    }
    return r;
}

static int encode(struct bundle *bundle, struct file *ret_encoded, struct err *err)
{
    const size_t size_bytes = bundle_get_encoded_size(bundle);

    if (size_bytes > BUNDLE_BYTES_MAX)
        return err_set(err, EFBIG, "the registry's configuration files exceed %d KiB in total",
                       BUNDLE_BYTES_MAX / 1024);
    bundle_sort(bundle);
    *ret_encoded = (struct file){.bytes = malloc(size_bytes), .length_bytes = size_bytes};
    if (!ret_encoded->bytes || bundle_encode(bundle, (uint8_t *)ret_encoded->bytes, size_bytes) < 0)
        return err_set(err, EINVAL,
                       "a file or environment variable of the registry is listed twice");
    return 0;
}

int bundle_builder_encode(const struct bundle *files, const struct bundle_builder_command *command,
                          struct file *ret_encoded, struct err *err)
{
    struct bundle bundle = *files;
    struct arena *arena = arena_new();
    int r =
        arena ? add_command(&bundle, command, arena, err) : err_set(err, ENOMEM, "out of memory");

    if (r == 0)
        r = encode(&bundle, ret_encoded, err);
    arena_free(arena);
    return r;
}
