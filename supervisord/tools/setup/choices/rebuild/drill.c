/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/rebuild/drill.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/net/certificate.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/tools/admin/backup/config.h"
#include "supervisord/tools/admin/tls/certificate.h"
#include "supervisord/tools/setup/system/directory.h"
#include "supervisord/tools/store/directory.h"

static bool has_vrid(const struct settings *settings, unsigned long vrid)
{
    for (size_t i = 0; i < settings->router_count; i++)
        if (settings->routers[i].params.vrid == vrid)
            return true;
    return false;
}

/* With the same VRID, the drill would take part in production's election. */
static int choose_vrid(const struct settings *saved, struct setup_answers *answers, struct err *err)
{
    uint8_t vrid = UINT8_MAX;

    while (vrid > 1 && has_vrid(saved, vrid))
        vrid--;
    if (answers->vrid[0] == '\0')
        snprintf(answers->vrid, sizeof(answers->vrid), "%u", vrid);
    if (has_vrid(saved, strtoul(answers->vrid, NULL, 10)))
        return err_set(err, EINVAL, "the saved cluster has VRID %s; a drill needs another --vrid",
                       answers->vrid);
    return 0;
}

static bool has_address(const struct settings *settings, const char *text)
{
    struct address address;

    if (address_parse(text, &address) < 0)
        return false;
    for (size_t i = 0; i < settings->node_count; i++)
        if (address_is_same(&settings->nodes[i].address, &address))
            return true;
    return router_family_is_vip(settings, &address);
}

/* `path` need not exist. */
static bool is_within(const char *path, const char *directory)
{
    CLEANUP(cleanup_free_string) char *resolved = realpath(path, NULL);
    char buffer[PATH_MAX];

    snprintf(buffer, sizeof(buffer), "%s", resolved ? resolved : path);
    for (char *ancestor = buffer; strlen(ancestor) > 1; ancestor = dirname(ancestor))
        if (setup_directory_is_same(ancestor, directory))
            return true;
    return false;
}

/* Existing blobs may be production's, and would hide that the backup lacks them. */
static int check_directory(const struct setup_drill *drill, const char *path, struct err *err)
{
    const struct registry_config_info *saved = &drill->identity.source.info;
    char tree[PATH_MAX];

    if (is_within(path, drill->source.location.storage.directory) ||
        is_within(path, drill->identity.source.registry->backup.location) ||
        (strcmp(saved->storage_driver, "filesystem") == 0 &&
         is_within(path, saved->root_directory)))
        return err_set(
            err, EINVAL,
            "%s is in the saved cluster's storage or backup; a drill needs another --directory",
            path);
    snprintf(tree, sizeof(tree), "%s/" STORE_DIRECTORY_TREE "/" STORE_KEY_BLOBS_DIR, path);
    if (access(tree, F_OK) == 0)
        return err_set(err, ENOTEMPTY, "%s has images; a drill needs an empty --directory", path);
    return 0;
}

static int complete_answers(const struct setup_drill *drill, struct setup_answers *answers,
                            struct err *err)
{
    const struct admin_target *saved = &drill->identity.source;

    if (has_address(saved->settings, answers->virtual_address))
        return err_set(err, EADDRINUSE,
                       "the saved cluster has the address %s; a drill needs another --vip",
                       answers->virtual_address);
    if (answers->port[0] == '\0')
        snprintf(answers->port, sizeof(answers->port), "%u", saved->info.port);
    const int r = choose_vrid(saved->settings, answers, err);
    return r < 0 ? r : check_directory(drill, answers->directory, err);
}

int setup_drill_check_machine(const struct setup_machine *machine,
                              const struct setup_answers *given, struct err *err)
{
    if (machine->settings || !machine->needs_new_registry_config)
        return err_set(
            err, EPERM,
            "a drill needs a machine without a configured registry; after an earlier drill, run reghactl reset");
    if (given->node_count == 0 && machine->guessed_values.node_count > 1)
        return err_set(err, EINVAL, "give this machine's address with --nodes");
    return 0;
}

int setup_drill_prepare(struct setup_drill *drill, const struct setup_options *options,
                        struct setup_choices *choices, struct admin_call *call, struct err *err)
{
    struct setup_rebuild_source *source = &drill->source;
    int r = setup_rebuild_source_open(source, options, call, err);

    if (r < 0)
        return r;
    if (!source->registry)
        return err_set(
            err, EINVAL,
            "several saved registries have a backup; use the location that their backup.to names");
    r = admin_identity_open(&drill->identity, &source->saved, source->registry->params.name, call,
                            err);
    if (r == 0)
        r = complete_answers(drill, &choices->answers, err);
    if (r < 0)
        return r;
    admin_saved_print_users(&source->saved, source->registry, call);
    choices->drill = drill;
    return 0;
}

void setup_drill_fini(struct setup_drill *drill)
{
    admin_identity_fini(&drill->identity);
    setup_rebuild_source_fini(&drill->source);
}

/* An old snapshot's certificate may have expired, and a drill must not contact production's CA. */
static int replace_unusable_certificate(struct admin_target *target, struct err *err)
{
    const struct admin_certificate_options own_ca = {.replaces_user_certificate = true};
    const struct admin_file *file =
        target->info.uses_tls ? admin_change_get(target->change, target->info.certificate_path)
                              : NULL;

    if (!file)
        return 0;
    const struct certificate_report report = certificate_verify(file->data, time(NULL), NULL);
    if (report.verdict < CERTIFICATE_EXPIRED)
        return 0;
    fprintf(target->change->call->out,
            "Warning: the saved certificate %s, so the drill uses one from its own CA\n",
            report.reason);
    const int r = admin_certificate_set(target, &own_ca, err);
    return r < 0 ? r : 0;
}

int setup_drill_stage(const struct setup_drill *drill, struct admin_change *change, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const struct setup_rebuild_source *source = &drill->source;
    int r = admin_target_open(change, NULL, &target, err);

    if (r == 0)
        r = admin_backup_config_begin_rebuild(&target, source->path, source->saved.snapshot.name,
                                              err);
    if (r == 0)
        r = admin_target_set_conf(&target, "backup.drill", "true", err);
    if (r == 0) /* Health would otherwise advise a backup. */
        r = admin_target_set_conf_string(&target, "backup.every", "0s", err);
    if (r == 0)
        r = admin_identity_stage(&drill->identity, &target, err);
    return r < 0 ? r : replace_unusable_certificate(&target, err);
}
