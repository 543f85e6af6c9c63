/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/access/ledger.h"

#include "base/fnv.h"
#include "base/macro.h"
#include "base/strbuf.h"

/* Remembers the user of a token that the registry has accepted, and adds it to the proxy's records. */
static void match_token(struct access_ledger *ledger, struct access_record *record)
{
    const size_t length = strlen(record->token_suffix);
    struct access_ledger_token *token =
        &ledger->tokens[fnv32_add(FNV32_INIT, record->token_suffix, length) %
                        ACCESS_LEDGER_TOKEN_COUNT];

    if (length == 0 || length >= sizeof(token->suffix))
        return;
    const bool is_known = strcmp(token->suffix, record->token_suffix) == 0;
    if (record->source == ACCESS_SOURCE_PROXY && is_known) {
        record->login = ACCESS_LOGIN_VALID;
        record->user = token->user;
    } else if (record->login == ACCESS_LOGIN_VALID && !is_known) {
        memcpy(token->suffix, record->token_suffix, length + 1);
        strbuf_format_message(token->user, sizeof(token->user), "%s", record->user);
    }
}

static void count(struct access_ledger *ledger, const struct access_record *record,
                  enum access_operation operation, enum access_result result)
{
    ledger->request_counts[record->source][operation][result]++;
    if (record->source != ACCESS_SOURCE_REGISTRY)
        return;
    ledger->bytes[operation] += record->bytes;
    if (result == ACCESS_RESULT_SUCCESS)
        histogram_add(&ledger->durations[operation], record->duration_us * NS_PER_US);
}

static struct access_totals *get_current_totals(struct access_ledger *ledger, struct monotime now)
{
    const int64_t number = now.ns / NS_PER_MINUTE;
    struct access_ledger_minute *minute = &ledger->minutes[number % ACCESS_LEDGER_RECENT_MINUTES];

    if (minute->number != number)
        *minute = (struct access_ledger_minute){.number = number};
    return &minute->totals;
}

static void add_to_totals(struct access_totals *totals, const struct access_record *record,
                          enum access_step step, enum access_result result)
{
    if (result == ACCESS_RESULT_FAILED)
        totals->failure_count++;
    else if (result == ACCESS_RESULT_REFUSED)
        totals->refusal_count++;
    else if (result == ACCESS_RESULT_SUCCESS && step == ACCESS_STEP_PUSH_MANIFEST)
        totals->push_count++;
    else if (result == ACCESS_RESULT_SUCCESS && step == ACCESS_STEP_PULL_MANIFEST &&
             strcmp(record->method, "GET") == 0)
        totals->pull_count++;
}

static void add_success(struct access_ledger *ledger, const struct access_record *record,
                        const struct access_route *route, struct monotime now)
{
    /* No record describes a successful login, but each request with a token has had one. */
    const struct access_route login = {.step = access_route_is_push(route->step)
                                                   ? ACCESS_STEP_PUSH_LOGIN
                                                   : ACCESS_STEP_PULL_LOGIN};
    const struct access_route *const routes[] = {route, &login};

    for (size_t i = 0; i < ARRAY_SIZE(routes); i++) {
        access_streak_add_success(&ledger->failures[routes[i]->step], record, routes[i], now);
        access_streak_add_success(&ledger->refusals[routes[i]->step], record, routes[i], now);
    }
}

void access_ledger_add(struct access_ledger *ledger, struct access_record record,
                       struct monotime now)
{
    struct access_route route;

    if (!access_route_parse(record.method, record.uri, &route))
        return;
    match_token(ledger, &record);
    const enum access_result result = access_result_classify(&record, route.step);
    count(ledger, &record, access_route_get_operation(route.step), result);
    if (route.step >= ACCESS_TRANSFER_STEP_COUNT)
        return;
    add_to_totals(get_current_totals(ledger, now), &record, route.step, result);
    if (result == ACCESS_RESULT_SUCCESS || result == ACCESS_RESULT_NOT_FOUND)
        add_success(ledger, &record, &route, now);
    else if (access_result_is_evidence(&record, route.step, result))
        access_streak_add_error(result == ACCESS_RESULT_FAILED ? &ledger->failures[route.step]
                                                               : &ledger->refusals[route.step],
                                &record, &route, now);
}

void access_ledger_end_streaks(struct access_ledger *ledger)
{
    memset(ledger->failures, 0, sizeof(ledger->failures));
    memset(ledger->refusals, 0, sizeof(ledger->refusals));
}

enum access_level access_ledger_evaluate(const struct access_ledger *ledger,
                                         enum access_alarm alarm, struct monotime now,
                                         const struct access_streak **ret_streak)
{
    const bool is_failure = access_ledger_is_failure_alarm(alarm);
    const struct access_streak *worst = NULL;
    enum access_level worst_level = ACCESS_LEVEL_NONE;

    for (enum access_step step = 0; step < ACCESS_TRANSFER_STEP_COUNT; step++) {
        const struct access_streak *streak =
            is_failure ? &ledger->failures[step] : &ledger->refusals[step];

        if (access_route_is_push(step) != access_ledger_is_push_alarm(alarm) ||
            !access_streak_is_repeated(streak, now))
            continue;
        const enum access_level level = is_failure && access_streak_is_widespread(streak, now)
                                            ? ACCESS_LEVEL_DEGRADED
                                            : ACCESS_LEVEL_NOTE;
        if (!worst || level > worst_level ||
            (level == worst_level && streak->last_error_at.ns > worst->last_error_at.ns)) {
            worst = streak;
            worst_level = level;
        }
    }
    if (ret_streak)
        *ret_streak = worst;
    return worst_level;
}

void access_ledger_add_totals(struct access_totals *sum, const struct access_totals *totals)
{
    sum->pull_count += totals->pull_count;
    sum->push_count += totals->push_count;
    sum->refusal_count += totals->refusal_count;
    sum->failure_count += totals->failure_count;
}

struct access_totals access_ledger_get_recent(const struct access_ledger *ledger,
                                              struct monotime now)
{
    struct access_totals sum = {0};

    for (size_t i = 0; i < ACCESS_LEDGER_RECENT_MINUTES; i++)
        if (now.ns / NS_PER_MINUTE - ledger->minutes[i].number < ACCESS_LEDGER_RECENT_MINUTES)
            access_ledger_add_totals(&sum, &ledger->minutes[i].totals);
    return sum;
}
