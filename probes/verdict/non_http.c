/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Evaluates the non-HTTP probes: tcp, ping, redis, file and exec. */
#include <errno.h>
#include <string.h>

#include "probes/prober/redis_reply.h"
#include "probes/verdict/observation.h"
#include "probes/verdict/outcome.h"

bool probe_verdict_non_http_evaluate_tcp(const struct probe_observation *observation,
                                         struct probe_verdict *verdict)
{
    return probe_outcome_set_success(verdict, "connected in %s",
                                     probe_outcome_format_duration(observation->elapsed_ns).text);
}

bool probe_verdict_non_http_evaluate_ping(const struct probe_observation *observation,
                                          struct probe_verdict *verdict)
{
    verdict->is_arp_only = observation->has_arp_entry;
    if (observation->has_arp_entry)
        return probe_outcome_set_success(verdict, "no ping reply, but the host answers ARP");
    return probe_outcome_set_success(verdict, "ping reply in %s",
                                     probe_outcome_format_duration(observation->elapsed_ns).text);
}

/*
 * Appends the Redis reply to the message. For a reply to AUTH only the first word is shown, because
 * some servers echo the command, including the password.
 */
static void append_redis_reply(const struct probe_redis_reply *reply, struct probe_verdict *verdict)
{
    const size_t bytes = strcspn(reply->text, reply->is_auth_reply ? " " : "");

    probe_outcome_append_message(verdict, "\"%.*s\"", (int)bytes,
                                 probe_outcome_sanitize_text(reply->text).text);
}

/*
 * A Redis server that is loading data or has lost its master replies to PING with an error that
 * names the cause.
 */
bool probe_verdict_non_http_evaluate_redis(const struct probe_observation *observation,
                                           struct probe_verdict *verdict)
{
    const struct probe_redis_reply *const reply = observation->redis;
    const bool needs_auth = reply->is_error && probe_redis_reply_starts_with_word(reply, "NOAUTH");

    if (!reply->is_error && !reply->is_auth_reply &&
        probe_redis_reply_starts_with_word(reply, "PONG"))
        return probe_outcome_set_success(
            verdict, "PONG in %s", probe_outcome_format_duration(observation->elapsed_ns).text);
    if (needs_auth || reply->is_auth_reply)
        probe_outcome_append_message(verdict, needs_auth ? "authentication required: "
                                                         : "credentials rejected: ");
    append_redis_reply(reply, verdict);
    /*
     * The result is inconclusive if the probe's credentials are missing, wrong or lack permissions,
     * because clients with valid credentials may still be served.
     */
    if (needs_auth || (reply->is_error && (probe_redis_reply_starts_with_word(reply, "WRONGPASS") ||
                                           probe_redis_reply_starts_with_word(reply, "NOPERM") ||
                                           (reply->is_auth_reply &&
                                            probe_redis_reply_starts_with_word(reply, "ERR")))))
        return probe_outcome_set_unknown(verdict, PROBE_REASON_ACCESS_DENIED, "");
    return probe_outcome_set_failure(
        verdict, reply->is_error ? PROBE_REASON_BAD_STATUS : PROBE_REASON_BAD_CONTENT, "");
}

static const char *describe_file_error(int error)
{
    switch (error) {
    case ENOENT:
        return "no such file or directory";
    case ENOTDIR:
        return "a component of the path is not a directory";
    case EACCES:
    case EPERM:
        return "permission denied for reghad";
    case ESTALE:
        return "stale file handle";
    case EIO:
        return "I/O error on the disk or file server";
    case ENOTCONN:
        return "the file system is disconnected (its FUSE daemon may have exited)";
    case ELOOP:
        return "too many levels of symbolic links";
    case ETIMEDOUT:
    case EHOSTDOWN:
    case EHOSTUNREACH:
        return "the file server is not responding";
    default:
        return NULL;
    }
}

static bool evaluate_file_error(const struct probe_observation *observation,
                                struct probe_verdict *verdict)
{
    const int error = observation->file->error;
    const char *const text = describe_file_error(error);

    if (text != NULL)
        probe_outcome_append_message(verdict, "%s", text);
    else
        probe_outcome_append_message(verdict, "cannot access the path, errno %d", error);
    if (error == EACCES || error == EPERM)
        return probe_outcome_set_unknown(verdict, PROBE_REASON_OTHER, "");
    if (observation->params->file.require_free_space)
        verdict->read_access = PROBE_STORAGE_ACCESS_FAILS;
    return probe_outcome_set_failure(
        verdict,
        error == ENOENT || error == ENOTDIR ? PROBE_REASON_BAD_CONTENT : PROBE_REASON_OTHER, "");
}

/* Checks for free space and writability. The path exists, so the storage counts as readable. */
static bool evaluate_free_space(const struct probe_observation *observation,
                                struct probe_verdict *verdict)
{
    const struct probe_file_observation *const file = observation->file;

    verdict->read_access = PROBE_STORAGE_ACCESS_WORKS;
    verdict->write_access = file->is_full || file->is_readonly ? PROBE_STORAGE_ACCESS_FAILS
                                                               : PROBE_STORAGE_ACCESS_WORKS;
    verdict->is_storage_full = file->is_full;
    if (file->is_full)
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_CONTENT,
                                         "the file system is full");
    if (file->is_readonly)
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_CONTENT,
                                         "the file system is mounted read-only");
    return probe_outcome_set_success(verdict, "exists and has free space, checked in %s",
                                     probe_outcome_format_duration(observation->elapsed_ns).text);
}

bool probe_verdict_non_http_evaluate_file(const struct probe_observation *observation,
                                          struct probe_verdict *verdict)
{
    const struct probe_file_observation *const file = observation->file;
    const struct probe_file_params *const conditions = &observation->params->file;

    verdict->mount = file->mount;
    if (file->error != 0)
        return evaluate_file_error(observation, verdict);
    verdict->disk_usage = file->disk_usage;
    if (conditions->require_mount_point && !file->is_mount_point)
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_CONTENT,
                                         "the path is not a mount point");
    if (conditions->require_free_space)
        return evaluate_free_space(observation, verdict);
    probe_outcome_append_message(verdict, "%s",
                                 conditions->require_mount_point ? "mounted" : "exists");
    if (conditions->max_age_ns == 0)
        return probe_outcome_set_success(
            verdict, ", checked in %s",
            probe_outcome_format_duration(observation->elapsed_ns).text);
    probe_outcome_append_message(verdict, ", modified %s ago",
                                 probe_outcome_format_duration(file->age_ns).text);
    if (file->age_ns <= conditions->max_age_ns)
        return probe_outcome_set_success(verdict, "");
    return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_CONTENT, ", expected at most %s",
                                     probe_outcome_format_duration(conditions->max_age_ns).text);
}

static void append_command_output(const struct probe_exec_result *result,
                                  struct probe_verdict *verdict)
{
    if (result->output[0] != '\0')
        probe_outcome_append_message(verdict, ", \"%s\"",
                                     probe_outcome_sanitize_text(result->output).text);
}

/*
 * Exit status 0 is a success, and any other a failure. Statuses 126 and 127 are inconclusive,
 * because a shell or env(1) returns them if it cannot run the program.
 */
static bool evaluate_exit_status(const struct probe_observation *observation,
                                 struct probe_verdict *verdict)
{
    const int code = observation->exec->status_or_signal;

    probe_outcome_append_message(verdict, "exit status %d in %s", code,
                                 probe_outcome_format_duration(observation->elapsed_ns).text);
    append_command_output(observation->exec, verdict);
    if (code == 0)
        return probe_outcome_set_success(verdict, "");
    if (code == 126 || code == 127)
        return probe_outcome_set_unknown(verdict, PROBE_REASON_BAD_STATUS, "");
    return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_STATUS, "");
}

bool probe_verdict_non_http_evaluate_exec(const struct probe_observation *observation,
                                          struct probe_verdict *verdict)
{
    switch (observation->exec->termination) {
    case PROBE_EXEC_EXITED:
        return evaluate_exit_status(observation, verdict);
    case PROBE_EXEC_TIMEOUT:
        return probe_outcome_set_failure(
            verdict, PROBE_REASON_TIMEOUT, "the command timed out after %s and was killed",
            probe_outcome_format_duration(observation->params->timeout_ns).text);
    case PROBE_EXEC_KILLED_BY_SIGNAL:
        return probe_outcome_set_unknown(verdict, PROBE_REASON_OTHER,
                                         "the command was killed by signal %d",
                                         observation->exec->status_or_signal);
    case PROBE_EXEC_NOT_STARTED:
    case PROBE_EXEC_NO_RESULT:
        break;
    }
    probe_outcome_append_message(verdict, "the command was not run");
    append_command_output(observation->exec, verdict);
    return probe_outcome_set_unknown(verdict, PROBE_REASON_OTHER, "");
}
