/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Evaluates the non-HTTP probes: tcp, ping, redis, file and exec. */
#include <errno.h>

#include "probes/prober/redis_reply.h"
#include "probes/verdict/facts.h"
#include "probes/verdict/outcome.h"

bool probe_verdict_plain_tcp(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    return probe_outcome_success(verdict, "connected in %s",
                                 probe_outcome_format_duration(facts->elapsed_ns).text);
}

bool probe_verdict_plain_ping(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    if (facts->answers_arp)
        return probe_outcome_success(verdict, "no echo, but it answers ARP");
    return probe_outcome_success(verdict, "echo in %s",
                                 probe_outcome_format_duration(facts->elapsed_ns).text);
}

/*
 * Appends the Redis reply to the message. Of a reply to AUTH only the first word is shown, because
 * some servers echo the command, including the password.
 */
static void add_redis_reply(const struct probe_redis_reply *reply, struct probe_verdict *verdict)
{
    char name[PROBE_REDIS_TEXT_BYTES];
    size_t bytes = 0;

    for (; reply->text[bytes] != '\0' && !(reply->is_auth_reply && reply->text[bytes] == ' ');
         bytes++)
        name[bytes] = reply->text[bytes];
    name[bytes] = '\0';
    probe_outcome_append(verdict, "\"%s\"", probe_outcome_sanitize(name).text);
}

/*
 * A Redis server that is loading data or has lost its master replies to PING with an error that
 * names the cause.
 */
bool probe_verdict_plain_redis(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_redis_reply *const reply = facts->redis;
    const bool needs_auth = reply->is_error && probe_redis_reply_starts_with_word(reply, "NOAUTH");

    if (!reply->is_error && !reply->is_auth_reply &&
        probe_redis_reply_starts_with_word(reply, "PONG"))
        return probe_outcome_success(verdict, "PONG in %s",
                                     probe_outcome_format_duration(facts->elapsed_ns).text);
    if (needs_auth || reply->is_auth_reply)
        probe_outcome_append(verdict,
                             needs_auth ? "asks for credentials: " : "refuses the credentials: ");
    add_redis_reply(reply, verdict);
    /*
     * Our credentials are missing, wrong or lack permissions. Clients with the right ones may still
     * be served.
     */
    if (needs_auth || (reply->is_error && (probe_redis_reply_starts_with_word(reply, "WRONGPASS") ||
                                           probe_redis_reply_starts_with_word(reply, "NOPERM") ||
                                           (reply->is_auth_reply &&
                                            probe_redis_reply_starts_with_word(reply, "ERR")))))
        return probe_outcome_unknown(verdict, PROBE_REASON_DENIED, "");
    return probe_outcome_failure(verdict,
                                 reply->is_error ? PROBE_REASON_STATUS : PROBE_REASON_CONTENT, "");
}

static const char *error_text(int error)
{
    switch (error) {
    case ENOENT:
        return "there is no such file";
    case ENOTDIR:
        return "there is a file where its folder should be";
    case EACCES:
    case EPERM:
        return "reghad may not look there";
    case ESTALE:
        return "it is gone from its server";
    case EIO:
        return "its disk or server fails to read";
    case ENOTCONN:
        return "the program behind its file system is gone";
    case ELOOP:
        return "its links go round in a circle";
    case ETIMEDOUT:
    case EHOSTDOWN:
    case EHOSTUNREACH:
        return "its server does not answer";
    default:
        return NULL;
    }
}

static bool evaluate_file_error(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const int error = facts->file->error;
    const char *const text = error_text(error);

    if (text != NULL)
        probe_outcome_append(verdict, "%s", text);
    else
        probe_outcome_append(verdict, "it cannot be looked at, error %d", error);
    if (error == EACCES || error == EPERM)
        return probe_outcome_unknown(verdict, PROBE_REASON_OTHER, "");
    if (facts->params->file.require_space)
        verdict->readable = PROBE_ABILITY_NO;
    return probe_outcome_failure(
        verdict, error == ENOENT || error == ENOTDIR ? PROBE_REASON_CONTENT : PROBE_REASON_OTHER,
        "");
}

/* Checks for free space and writability. The path exists, so the storage counts as readable. */
static bool evaluate_free_space(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_file_facts *const file = facts->file;

    verdict->readable = PROBE_ABILITY_YES;
    verdict->writable = file->is_full || file->is_readonly ? PROBE_ABILITY_NO : PROBE_ABILITY_YES;
    verdict->is_storage_full = file->is_full;
    if (file->is_full)
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, "its file system is full");
    if (file->is_readonly)
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT,
                                     "its file system is mounted read-only");
    return probe_outcome_success(verdict, "there, with room, seen in %s",
                                 probe_outcome_format_duration(facts->elapsed_ns).text);
}

bool probe_verdict_plain_file(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_file_facts *const file = facts->file;
    const struct probe_file_params *const conditions = &facts->params->file;

    if (file->error != 0)
        return evaluate_file_error(facts, verdict);
    if (conditions->require_mount && !file->is_mount)
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, "nothing is mounted there");
    if (conditions->require_space)
        return evaluate_free_space(facts, verdict);
    probe_outcome_append(verdict, "%s", conditions->require_mount ? "mounted" : "there");
    if (conditions->max_age_ns == 0)
        return probe_outcome_success(verdict, ", seen in %s",
                                     probe_outcome_format_duration(facts->elapsed_ns).text);
    probe_outcome_append(verdict, ", changed %s ago",
                         probe_outcome_format_duration(file->age_ns).text);
    if (file->age_ns <= conditions->max_age_ns)
        return probe_outcome_success(verdict, "");
    return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, ", wanted at most %s",
                                 probe_outcome_format_duration(conditions->max_age_ns).text);
}

static void add_output(const struct probe_exec_result *result, struct probe_verdict *verdict)
{
    if (result->output[0] != '\0')
        probe_outcome_append(verdict, ", \"%s\"", probe_outcome_sanitize(result->output).text);
}

/*
 * Exit status 0 is a success, and any other a failure. Statuses 126 and 127 are inconclusive,
 * because a shell or env(1) returns them if it cannot run the program.
 */
static bool evaluate_exit_status(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const int code = facts->exec->code;

    probe_outcome_append(verdict, "status %d in %s", code,
                         probe_outcome_format_duration(facts->elapsed_ns).text);
    add_output(facts->exec, verdict);
    if (code == 0)
        return probe_outcome_success(verdict, "");
    if (code == 126 || code == 127)
        return probe_outcome_unknown(verdict, PROBE_REASON_STATUS, "");
    return probe_outcome_failure(verdict, PROBE_REASON_STATUS, "");
}

bool probe_verdict_plain_exec(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    switch (facts->exec->kind) {
    case PROBE_EXEC_STATUS:
        return evaluate_exit_status(facts, verdict);
    case PROBE_EXEC_TIMEOUT:
        return probe_outcome_failure(verdict, PROBE_REASON_TIMEOUT,
                                     "the command was killed after %s",
                                     probe_outcome_format_duration(facts->params->timeout_ns).text);
    case PROBE_EXEC_SIGNAL:
        return probe_outcome_unknown(verdict, PROBE_REASON_OTHER,
                                     "the command was killed by signal %d", facts->exec->code);
    case PROBE_EXEC_REFUSED:
    case PROBE_EXEC_NONE:
        break;
    }
    probe_outcome_append(verdict, "the command was not run");
    add_output(facts->exec, verdict);
    return probe_outcome_unknown(verdict, PROBE_REASON_OTHER, "");
}
