/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/containers.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "supervisord/tools/setup/system/command.h"

int setup_containers_inspect(const char *engine, const char *name,
                             struct setup_inspect *ret_container, struct err *err)
{
    const char *const command[] = {engine, "container", "inspect", name, NULL};
    CLEANUP(cleanup_free_string) char *text = NULL;
    const int r = setup_command_capture(command, &text, err);

    return r < 0 ? r : setup_inspect_parse(text, ret_container, err);
}

static bool visit_engine(const char *engine, setup_containers_visitor *visit, void *owner)
{
    const char *const command[] = {engine, "ps", "--quiet", "--no-trunc", NULL};
    CLEANUP(cleanup_free_string) char *text = NULL;
    struct err ignored_err;

    if (setup_command_capture(command, &text, &ignored_err) < 0)
        return true;
    for (char *rest = text; rest;) {
        CLEANUP(setup_inspect_fini) struct setup_inspect container = {.document = NULL};
        const char *id = strsep(&rest, "\n");

        /* The container may have ended meanwhile. */
        if (digest_is_valid(id) &&
            setup_containers_inspect(engine, id, &container, &ignored_err) == 0 &&
            !visit(owner, engine, &container))
            return false;
    }
    return true;
}

void setup_containers_for_each(setup_containers_visitor *visit, void *owner)
{
    /* podman comes first, because `docker` may be another name for it. */
    if (visit_engine("podman", visit, owner))
        (void)visit_engine("docker", visit, owner);
}
