/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/check/check.h"

#include <errno.h>

#include "base/cleanup.h"
#include "supervisord/issuer/token.h"
#include "supervisord/settings/model/client_check.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/shared/state.h"

static void apply_request(const struct admin_check_request *request,
                          const struct settings_registry *registry,
                          struct probe_check_params *params)
{
    params->user = request->user;
    params->password = request->password;
    params->options.requires_login = request->user != NULL;
    params->options.uploads_with_login = !request->skips_upload;
    params->options.tests_proxy_rules = registry->is_behind_proxy;
    if (request->image) {
        params->image = request->image;
        params->options.requires_image = true;
        params->options.avoids_notifications = false;
    }
}

static const struct settings_registry *find_registry(const struct settings *settings,
                                                     const char *name)
{
    for (size_t i = 0; i < settings->registry_count; i++)
        if (!name || strcmp(settings->registries[i].params.name, name) == 0)
            return &settings->registries[i];
    return NULL;
}

int admin_check_run_with_files(const struct admin_check_request *request,
                               const struct admin_snapshot *files, const struct settings *settings,
                               struct probe_check_result *ret_result, struct err *err)
{
    const struct settings_registry *registry = find_registry(settings, request->registry);
    CLEANUP(cleanup_free_string) char *token = NULL;
    struct registry_config_info info;

    if (!registry && request->registry)
        return err_set(err, ENOENT, "regha.conf has no registry \"%s\"", request->registry);
    if (!registry)
        return err_set(err, ENOENT, "regha.conf has no registry");
    if (admin_stage_parse_registry(files, &registry->params, &info, err) < 0)
        return -EINVAL;
    struct probe_check_params params = settings_client_check_derive(settings, registry, &info);
    const struct admin_file *certificate = admin_snapshot_find(files, info.certificate_path);
    const struct admin_file *key = admin_snapshot_find(files, info.signing_key_path);
    apply_request(request, registry, &params);
    if (request->connects_to_vip)
        (void)settings_client_check_use_vip(registry, &info, &params);
    if (key && !request->skips_upload)
        token = issuer_token_sign_once(key->data, PROBE_CHECK_USER, PROBE_CHECK_REPOSITORY,
                                       ISSUER_TOKEN_UPLOAD_ACTIONS);
    if (key && params.own_challenge)
        issuer_token_read_key_id(key->data, params.own_key_id);
    params.upload_token = token;
    params.certificate = certificate ? certificate->data : NULL;
    return probe_check_run(&params, ret_result, err);
}

static void query_client_errors(const struct admin_check_request *request,
                                const struct settings *settings)
{
    struct err ignored_err;

    (void)admin_daemon_command(
        settings, request->ret_client_errors, &ignored_err, "bundle admin clients %s",
        request->registry ? request->registry : settings->registries[0].params.name);
}

int admin_check_run(const struct admin_check_request *request,
                    struct probe_check_result *ret_result, struct err *err)
{
    CLEANUP(admin_state_free) struct admin_state *state = NULL;
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    struct admin_snapshot files = {.count = 0};
    int r = admin_state_load(stderr, &state, err);

    if (r < 0)
        return r;
    if (state->generation.serial > 0)
        files = *admin_generation_get_active(&state->generation);
    else
        r = admin_disk_read_used(&files, state->arena, stderr, err);
    if (r == 0 && !admin_snapshot_find(&files, ADMIN_REGHA_CONF))
        return err_set(err, ENOENT, ADMIN_REGHA_CONF " does not exist: run `reghactl setup` first");
    if (r == 0)
        r = admin_stage_validate(&files, stderr, &settings, err);
    if (r >= 0)
        r = admin_check_run_with_files(request, &files, settings, ret_result, err);
    if (r == 0 && request->ret_client_errors)
        query_client_errors(request, settings);
    return r;
}

void admin_check_advise_on_missing_image(const struct probe_check_result *result, FILE *out)
{
    const struct probe_check_step_result *manifest = &result->steps[PROBE_CHECK_MANIFEST];

    if (manifest->cause == PROBE_CHECK_CAUSE_NO_IMAGE && strstr(manifest->text, PROBE_CHECK_IMAGE))
        fputs("\nIf the cluster has never had " PROBE_CHECK_IMAGE
              ", run `reghactl setup --yes` on the\n"
              "Active node. If that does not help, check the storage, and push any small image\n"
              "with that name.\n",
              out);
}
