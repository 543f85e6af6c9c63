/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/offer.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/setup/adopt/old_registry.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

#define OLD_CONFIG_COPY SETUP_CONFIG_REGISTRY_PATH ".before-setup"

/*
 * Whether the options leave the registry in the directory or the bucket that `current` has. The same
 * bucket at another address can be the same storage.
 */
static bool keeps_location(const struct setup_choices *choices, const struct setup_answers *current)
{
    const struct setup_answers *given = &choices->answers;

    if (choices->store_directory[0] != '\0')
        return false;
    if (given->directory[0] != '\0' || current->directory[0] != '\0')
        return setup_directory_is_same(given->directory, current->directory);
    return given->bucket[0] == '\0' || strcmp(given->bucket, current->bucket) == 0;
}

static int refuse_replacement(const struct setup_old_registry *old, bool has_images,
                              struct err *err)
{
    if (!has_images)
        return err_set(err, EEXIST,
                       "cannot check the running docker-registry for images: %s; stop it to begin "
                       "without them",
                       err->text);
    return err_set(err, EEXIST,
                   "docker-registry serves images from %s; run `reghactl adopt` to import them, "
                   "or stop it to begin without them",
                   old->location.name);
}

static bool changes_client_access(const struct setup_choices *given)
{
    return given->enables[SETUP_FEATURE_LOGIN] || given->dns_name_count > 0 ||
           (given->enables[SETUP_FEATURE_TLS] && !given->certificate_path) ||
           given->uses_node_proxy;
}

static int prompt_for_adoption(const struct setup_old_registry *old,
                               const struct setup_choices *given, bool *ret_is_accepted,
                               struct err *err)
{
    printf("This machine's docker-registry has images in %s.\n"
           "`reghactl adopt` builds the cluster beside it, and replaces it after a confirmation.\n",
           old->location.name);
    /* A script stops beside a running registry, and continues beside a stopped one. */
    *ret_is_accepted = setup_prompt_confirm("Import them, with its users and its certificate?",
                                            setup_old_registry_is_running(old));
    if (*ret_is_accepted && changes_client_access(given))
        return err_set(err, EINVAL,
                       "an adoption keeps the clients' access; run `reghactl adopt` now, and setup "
                       "with the options for TLS, the login and the proxy afterwards");
    return 0;
}

int setup_offer_adoption(const struct setup_options *options, bool *ret_is_accepted,
                         struct err *err)
{
    CLEANUP(setup_old_registry_fini) struct setup_old_registry old = {};
    struct err ignored_err;

    *ret_is_accepted = false;
    if (setup_old_registry_load(&old, &ignored_err) < 0 ||
        keeps_location(&options->given, &old.values))
        return 0;
    const int r = setup_old_registry_check_images(&old, err);
    if (r == -ENOENT)
        return 0;
    if (r == 0 && !options->assume_yes && setup_prompt_has_terminal())
        return prompt_for_adoption(&old, &options->given, ret_is_accepted, err);
    return setup_old_registry_is_running(&old) ? refuse_replacement(&old, r == 0, err) : 0;
}

void setup_offer_import(const struct setup_facts *facts)
{
    CLEANUP(setup_old_registry_fini) struct setup_old_registry old = {};
    struct err ignored_err;

    if (setup_old_registry_load(&old, &ignored_err) < 0 ||
        setup_old_registry_has_same_storage(&old.info, &facts->registry) ||
        setup_old_registry_check_images(&old, &ignored_err) < 0)
        return;
    fprintf(
        stderr,
        "Warning: this machine's docker-registry has images in %s, and the cluster has another\n"
        "storage. The images are kept. To serve them, run this when all nodes have joined:\n"
        "  reghactl import %s\n",
        old.location.name,
        backup_location_is_directory(&old.location) ? old.location.name : OLD_CONFIG_COPY);
}
