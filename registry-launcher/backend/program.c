/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/backend/program.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include <systemd/sd-journal.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/registry_environment_file.h"
#include "base/strbuf.h"
#include "registry-launcher/bundle/dir.h"
#include "registry-launcher/spawn/child.h"
#include "registry-launcher/validation.h"

__attribute__((format(printf, 3, 4))) static void
set_failure(struct registry_program_exec_failure *failure, enum registry_exit_cause cause,
            const char *format, ...)
{
    va_list args;

    failure->cause = cause;
    va_start(args, format);
    strbuf_vformat_message(failure->detail, sizeof(failure->detail), format, args);
    va_end(args);
}

bool registry_program_is_allowed(const struct registry_backend_start_params *start_params,
                                 struct registry_program_exec_failure *ret_failure)
{
    const char *program = start_params->params->argv;

    if (strcmp(program, start_params->allowlist_entry->binary_path) == 0)
        return true;
    set_failure(ret_failure, REGISTRY_EXIT_START_REFUSED,
                "the launcher's local policy allows %.70s, not %.70s",
                start_params->allowlist_entry->binary_path, program);
    return false;
}

static int open_journal_stream(const char *name)
{
    char syslog_identifier[sizeof("regha-registry-") + REGISTRY_NAME_BYTES];

    if (!log_is_stderr_journal())
        return -1;
    snprintf(syslog_identifier, sizeof(syslog_identifier), "regha-registry-%s", name);
    return sd_journal_stream_fd(syslog_identifier, LOG_INFO, 0);
}

/*
 * Sets up the registry's standard streams; stdin is /dev/null. If the launcher logs to the journal,
 * stdout and stderr get a journal stream named "regha-registry-NAME". Otherwise they use the
 * launcher's stderr.
 *
 * A pipe to the launcher is not used, because the registry would get SIGPIPE after the launcher
 * exits. Call this as the registry's user, because the journal records the caller's user.
 */
static int setup_standard_streams(const char *name, struct err *err)
{
    CLEANUP(cleanup_close)
    int null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    CLEANUP(cleanup_close)
    int stream = open_journal_stream(name);

    if (null_fd < 0 || dup2(null_fd, STDIN_FILENO) < 0)
        return err_set_from_errno(err, "cannot open /dev/null");
    if (stream >= 0 && dup2(stream, STDERR_FILENO) < 0)
        return err_set_from_errno(err, "cannot redirect the registry's output");
    if (dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
        return err_set_from_errno(err, "cannot redirect the registry's output");
    return 0;
}

/*
 * Builds argv for a start without a configuration bundle. "{bundle}/registry.yml" becomes the path
 * of the original configuration file; any other use of "{bundle}" is an error.
 */
static bool build_argv_without_bundle(const struct registry_params *params,
                                      struct registry_bundle_dir_command_line *program,
                                      struct err *err)
{
    program->argc =
        registry_validation_split_string_list(params->argv, params->argv_bytes, program->argv);
    for (size_t i = 0; i < program->argc; i++) {
        if (strcmp(program->argv[i], REGISTRY_BUNDLE_CONFIG_PATH) == 0) {
            program->argv[i] = params->config_path;
        } else if (strstr(program->argv[i], REGISTRY_BUNDLE_PLACEHOLDER) != NULL) {
            (void)err_set(err, EINVAL,
                          "the command uses {bundle}, but there is no configuration bundle");
            return false;
        }
    }
    return true;
}

/*
 * Builds the registry's command line and environment from the configuration bundle, or from
 * `start_params->params` if there is no bundle.
 */
static bool build_argv_and_environment(const struct registry_backend_start_params *start_params,
                                       struct registry_bundle_dir_command_line *program,
                                       struct err *err)
{
    /* Static is safe: a process calls this only once. */
    static char environment_file_text[REGISTRY_ENVIRONMENT_FILE_BYTES_MAX + 1];
    char path[REGISTRY_BUNDLE_DIR_PATH_BYTES];

    if (start_params->bundle_digest[0] == '\0')
        return build_argv_without_bundle(start_params->params, program, err) &&
               registry_environment_file_load_and_merge(
                   REGISTRY_PARAMS_ENVIRONMENT_SOURCE(start_params->params), environment_file_text,
                   &program->environment, err) == 0;
    return registry_bundle_dir_build_path(start_params->bundle_dir, start_params->params->name,
                                          start_params->bundle_digest, path) == 0 &&
           registry_bundle_dir_load_command_line(path, start_params->bundle_digest, program, err) ==
               0;
}

/*
 * Adds the environment variables that make the registry read-only, override its drain timeout, or
 * disable its upload purging, descriptor cache, debug server or redirects. They are not part of the
 * configuration bundle.
 */
static bool add_env_vars_for_start_options(const struct registry_backend_start_params *start_params,
                                           struct registry_environment *environment,
                                           struct err *err)
{
    enum registry_environment_result result = REGISTRY_ENVIRONMENT_OK;

    if (start_params->readonly)
        result = registry_environment_add(environment, REGISTRY_ENVIRONMENT_READONLY);
    if (result == REGISTRY_ENVIRONMENT_OK && start_params->disable_upload_purging)
        result = registry_environment_add(environment, REGISTRY_ENVIRONMENT_NO_UPLOAD_PURGING);
    if (result == REGISTRY_ENVIRONMENT_OK && start_params->disable_descriptor_cache)
        result = registry_environment_disable_cache(environment);
    if (result == REGISTRY_ENVIRONMENT_OK && start_params->disable_debug_server)
        result = registry_environment_replace(environment, REGISTRY_ENVIRONMENT_NO_DEBUG_SERVER);
    if (result == REGISTRY_ENVIRONMENT_OK && start_params->disable_redirects)
        result = registry_environment_replace(environment, REGISTRY_ENVIRONMENT_NO_REDIRECTS);
    if (result != REGISTRY_ENVIRONMENT_OK)
        (void)err_set(err, EINVAL, "an entry in the registry's environment %s",
                      registry_environment_file_strerror(result));
    /*
     * Disable OpenTelemetry tracing unless it is configured. Failure is ignored; the environment
     * may be full.
     */
    else if (!registry_environment_has_name_with_prefix(environment,
                                                        REGISTRY_ENVIRONMENT_OTEL_PREFIX))
        (void)registry_environment_add(environment, REGISTRY_ENVIRONMENT_NO_TRACING);
    /* This only saves time, so a full environment or the operator's own value is no error. */
    if (start_params->params->has_created_store)
        (void)registry_environment_add(environment, REGISTRY_ENVIRONMENT_CREATED_STORE);
    return result == REGISTRY_ENVIRONMENT_OK;
}

void registry_program_exec_with_registry_env(
    const struct registry_backend_start_params *start_params, const char *path, struct err *err)
{
    struct registry_bundle_dir_command_line program;
    char variable[sizeof(REGISTRY_ENVIRONMENT_BINARY_PATH_VARIABLE "=") + REGISTRY_PATH_BYTES];

    if (!build_argv_and_environment(start_params, &program, err))
        return;
    snprintf(variable, sizeof(variable), REGISTRY_ENVIRONMENT_BINARY_PATH_VARIABLE "=%s",
             program.argv[0]);
    /*
     * A failure is ignored: without this variable the executed tool merely cannot determine the
     * registry's version.
     */
    (void)registry_environment_add(&program.environment, variable);
    program.argv[0] = path;
    const int r = registry_child_execute(program.argv, program.environment.variables);
    (void)err_set(err, -r, "cannot execute %s: %s", path, strerror(-r));
}

void registry_program_exec(const struct registry_backend_start_params *start_params,
                           bool keep_standard_streams,
                           struct registry_program_exec_failure *ret_failure)
{
    struct registry_bundle_dir_command_line program;
    char name_variable[sizeof(REGISTRY_ENVIRONMENT_NAME_VARIABLE "=") + REGISTRY_NAME_BYTES];
    struct err err;

    if (!registry_program_is_allowed(start_params, ret_failure))
        return;
    if (registry_child_reset_inherited_state(&err) < 0 ||
        registry_child_switch_user(start_params->allowlist_entry->user, &err) < 0 ||
        (!keep_standard_streams && setup_standard_streams(start_params->params->name, &err) < 0) ||
        !build_argv_and_environment(start_params, &program, &err) ||
        !add_env_vars_for_start_options(start_params, &program.environment, &err)) {
        set_failure(ret_failure, REGISTRY_EXIT_START_REFUSED, "%.180s", err.text);
        return;
    }
    if (strcmp(program.argv[0], start_params->allowlist_entry->binary_path) != 0) {
        set_failure(ret_failure, REGISTRY_EXIT_START_REFUSED,
                    "the launcher's local policy allows %.70s, not %.70s",
                    start_params->allowlist_entry->binary_path, program.argv[0]);
        return;
    }
    snprintf(name_variable, sizeof(name_variable), REGISTRY_ENVIRONMENT_NAME_VARIABLE "=%s",
             start_params->params->name);
    /* The registry serves without it, so a full environment or the operator's value is no error. */
    (void)registry_environment_add(&program.environment, name_variable);
    const int r = registry_child_execute(program.argv, program.environment.variables);
    set_failure(ret_failure, REGISTRY_EXIT_EXEC_FAILED, "cannot execute %.100s: %s",
                program.argv[0], strerror(-r));
}
