/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/bundle/publish.h"
#include "supervisord/bundle/shared.h"
#include "supervisord/commands/table.h"
#include "supervisord/core/state/launcher.h"

#define CONFIG_PUBLISH_TIMEOUT_NS (20 * NS_PER_S)
/*
 * Timeout for regha-launcher to reread a registry's configuration files. One read may take up to 2
 * s, and it may have to wait for an earlier read to finish.
 */
#define CONFIG_FILE_READ_TIMEOUT_NS (10 * NS_PER_S)

static struct world_registry *find_registry_from_argument(struct command_call *call)
{
    return command_call_find_registry(call, call->line.argument_count > 0 ? call->line.arguments[0]
                                                                          : NULL);
}

static int request_config_file_read(struct command_call *call, command_handler *on_files_read)
{
    struct world_registry *registry = find_registry_from_argument(call);
    struct err err;

    if (!registry)
        return WORLD_COMMAND_USAGE_ERROR;
    if (launcher_request_config_reread(call->context->core, registry,
                                       &call->config_read_request_serial, &err) < 0)
        return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET, "%s", err.text);
    return command_call_set_pending(call, on_files_read, CONFIG_FILE_READ_TIMEOUT_NS,
                                    "reading the configuration files of registry \"%s\"",
                                    registry->settings.params.name);
}

/*
 * Returns the command's registry if regha-launcher has finished rereading its configuration files.
 * Otherwise returns NULL and sets `ret_result` to COMMAND_RESULT_PENDING or an error result.
 */
static struct world_registry *get_registry_if_config_read_done(struct command_call *call,
                                                               int *ret_result)
{
    struct world_registry *registry = find_registry_from_argument(call);

    *ret_result = registry ? COMMAND_RESULT_PENDING : WORLD_COMMAND_FAILED;
    if (!registry || registry->status.config_read_request_id < call->config_read_request_serial)
        return NULL;
    if (registry->status.config_read_error[0] == '\0')
        return registry;
    *ret_result =
        command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET,
                            "cannot read the configuration files of registry \"%s\": %s",
                            registry->settings.params.name, registry->status.config_read_error);
    return NULL;
}

static int write_config_diff(struct command_call *call)
{
    int result;
    const struct world_registry *registry = get_registry_if_config_read_done(call, &result);
    struct err err;

    if (!registry)
        return result;
    if (bundle_publish_write_diff(registry, call->out, &err) < 0)
        return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET, "%s", err.text);
    return WORLD_COMMAND_DONE;
}

static int poll_config_publish_result(struct command_call *call)
{
    const struct world_registry *registry = find_registry_from_argument(call);

    if (!registry)
        return WORLD_COMMAND_FAILED;
    const struct world_bundle_publish_attempt *publish_attempt = &registry->bundle.publish_attempt;
    const unsigned long long generation = publish_attempt->generation;
    if (publish_attempt->is_running)
        return COMMAND_RESULT_PENDING;
    if (!publish_attempt->succeeded)
        return command_call_finish(call, WORLD_COMMAND_FAILED,
                                   "cannot publish configuration generation %llu: %s", generation,
                                   publish_attempt->message);
    if (publish_attempt->has_skipped_trial)
        fputs("automatic rollback is off for this configuration; to publish with rollback, run "
              "reghactl bundle retry\n",
              call->out);
    return command_call_finish(call, WORLD_COMMAND_DONE, "configuration generation %llu is current",
                               generation);
}

static int start_publishing_config(struct command_call *call, struct world_registry *registry)
{
    struct err err;
    const enum bundle_publish_cause cause = strcmp(call->definition->name, "bundle retry") == 0
                                                ? BUNDLE_PUBLISH_CAUSE_RETRY
                                                : BUNDLE_PUBLISH_CAUSE_MANUAL;

    if (bundle_shared_is_in_force(call->context->core->bundles))
        return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET,
                                   "not published: the configuration is shared; edit the files and "
                                   "run reghactl apply");
    const int r = bundle_publish_begin(registry, cause, call->uid, &err);
    if (r == -EALREADY)
        return command_call_finish(call, WORLD_COMMAND_DONE, "nothing to publish: %s", err.text);
    if (r < 0)
        return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET, "not published: %s",
                                   err.text);
    return command_call_set_pending(
        call, poll_config_publish_result, CONFIG_PUBLISH_TIMEOUT_NS,
        "waiting for a majority of the nodes to commit the configuration");
}

static int publish_local_config_files(struct command_call *call)
{
    int result;
    struct world_registry *registry = get_registry_if_config_read_done(call, &result);

    return registry ? start_publishing_config(call, registry) : result;
}

/*
 * Once the first read has finished, requests a second read from regha-launcher, because the edited
 * configuration may reference files that the first read did not include.
 */
static int request_second_config_file_read(struct command_call *call,
                                           command_handler *on_files_read)
{
    const struct world_registry *registry = find_registry_from_argument(call);

    if (!registry)
        return WORLD_COMMAND_FAILED;
    return registry->status.config_read_request_id < call->config_read_request_serial
               ? COMMAND_RESULT_PENDING
               : request_config_file_read(call, on_files_read);
}

static int reread_config_files_then_diff(struct command_call *call)
{
    return request_second_config_file_read(call, write_config_diff);
}

static int reread_config_files_then_publish(struct command_call *call)
{
    return request_second_config_file_read(call, publish_local_config_files);
}

int command_bundle_diff(struct command_call *call)
{
    return request_config_file_read(call, reread_config_files_then_diff);
}

int command_bundle_publish(struct command_call *call)
{
    return request_config_file_read(call, reread_config_files_then_publish);
}

int command_bundle_resume_voting(struct command_call *call)
{
    struct world_registry *registry = find_registry_from_argument(call);
    struct err err;

    if (!registry)
        return WORLD_COMMAND_USAGE_ERROR;
    const int r = bundle_publish_resume_after_lost_votes(registry, call->uid, &err);
    if (r < 0)
        return command_call_finish(
            call, r == -EALREADY ? WORLD_COMMAND_DONE : WORLD_COMMAND_PRECONDITION_UNMET, "%s",
            err.text);
    return command_call_finish(call, WORLD_COMMAND_DONE,
                               "this node votes on configuration changes again");
}
