/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/access/streak.h"

#include "base/fnv.h"
#include "base/macro.h"
#include "base/strbuf.h"

/* Errors are repeated if so many attempts have failed over this time, which no failover takes. */
#define ATTEMPTS_MIN        3
#define DURATION_MIN_NS     (30 * NS_PER_S)
#define ATTEMPT_INTERVAL_NS (10 * NS_PER_S)

/* The pauses that end a streak before and after its errors count as repeated. */
#define FIRST_PAUSE_MAX_NS (2 * NS_PER_MINUTE)
#define PAUSE_MAX_NS       (5 * NS_PER_MINUTE)
/* After a success, twice the longest pause is enough, within these limits. */
#define RECOVERY_MIN_NS (10 * NS_PER_S)
#define RECOVERY_MAX_NS (90 * NS_PER_S)

#define STATUS_SERVER_ERROR      500
#define OTHER_VICTIMS_ERRORS_MIN 2 /* One may be occasional. */

static bool has_enough_errors(const struct access_streak *streak)
{
    return streak->attempt_count >= ATTEMPTS_MIN &&
           monotime_since(streak->first_error_at, streak->last_error_at) >= DURATION_MIN_NS;
}

static int64_t get_ending_pause_ns(const struct access_streak *streak)
{
    if (!has_enough_errors(streak))
        return FIRST_PAUSE_MAX_NS;
    if (streak->has_equal_success)
        return RECOVERY_MIN_NS;
    if (streak->has_success)
        return MIN(MAX(2 * streak->longest_pause_ns, RECOVERY_MIN_NS), RECOVERY_MAX_NS);
    return PAUSE_MAX_NS;
}

static bool is_running(const struct access_streak *streak, struct monotime now)
{
    return streak->error_count > 0 &&
           monotime_since(streak->last_error_at, now) < get_ending_pause_ns(streak);
}

static void add_to_history(struct access_streak *streak, uint32_t entry)
{
    streak->history[streak->history_count++ % ACCESS_STREAK_HISTORY_LENGTH] = entry;
}

/* Never returns 0. */
static uint32_t hash_victim(const struct access_record *record, const struct access_route *route)
{
    const char *const parts[] = {record->user, record->address, route->repository};
    uint32_t hash = FNV32_INIT;

    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        hash = fnv32_add(hash, parts[i], strlen(parts[i]) + 1);
    return MAX(hash, 1);
}

static void save_example(struct access_streak_example *example, const struct access_record *record,
                         const struct access_route *route)
{
    example->route = *route;
    example->source = record->source;
    example->status = record->status;
    example->bytes = record->bytes;
    strbuf_format_message(example->user, sizeof(example->user), "%s", record->user);
    strbuf_format_message(example->address, sizeof(example->address), "%s", record->address);
    strbuf_format_message(example->reason, sizeof(example->reason), "%s", record->reason);
}

/* A busy node has occasional errors. Either their retry works, or each hits another client. */
static bool was_occasional(const struct access_streak *streak, const struct access_record *record,
                           const struct access_route *route, struct monotime now)
{
    const bool is_unrelated = record->status >= STATUS_SERVER_ERROR &&
                              strcmp(streak->latest.address, record->address) != 0 &&
                              strcmp(streak->latest.route.repository, route->repository) != 0;

    return !has_enough_errors(streak) &&
           monotime_since(streak->last_error_at, now) >= ATTEMPT_INTERVAL_NS &&
           (streak->has_equal_success || (streak->has_success && is_unrelated));
}

void access_streak_add_error(struct access_streak *streak, const struct access_record *record,
                             const struct access_route *route, struct monotime now)
{
    if (!is_running(streak, now) || was_occasional(streak, record, route, now))
        *streak = (struct access_streak){.first_error_at = now, .last_error_at = now};
    if (streak->attempt_count == 0 ||
        monotime_since(streak->last_attempt_at, now) >= ATTEMPT_INTERVAL_NS) {
        streak->attempt_count++;
        streak->last_attempt_at = now;
    }
    streak->error_count++;
    streak->longest_pause_ns =
        MAX(streak->longest_pause_ns, monotime_since(streak->last_error_at, now));
    streak->last_error_at = now;
    streak->has_success = streak->has_equal_success = false;
    save_example(&streak->latest, record, route);
    if (record->login == ACCESS_LOGIN_VALID || record->login == ACCESS_LOGIN_OPEN)
        add_to_history(streak, hash_victim(record, route));
}

/* An upload has no reference, and the success of another client or of a smaller one proves little. */
static bool is_equal_request(const struct access_streak_example *example,
                             const struct access_record *record, const struct access_route *route)
{
    if (access_route_is_login(route->step) || strcmp(example->address, record->address) != 0 ||
        strcmp(example->route.repository, route->repository) != 0 ||
        strcmp(example->route.reference, route->reference) != 0)
        return false;
    return route->reference[0] != '\0' || record->bytes >= example->bytes;
}

void access_streak_add_success(struct access_streak *streak, const struct access_record *record,
                               const struct access_route *route, struct monotime now)
{
    if (!is_running(streak, now))
        return;
    streak->has_success = true;
    streak->has_equal_success |= is_equal_request(&streak->latest, record, route);
    add_to_history(streak, 0);
}

bool access_streak_is_repeated(const struct access_streak *streak, struct monotime now)
{
    return has_enough_errors(streak) && is_running(streak, now);
}

static size_t count_in_history(const struct access_streak *streak, size_t length, uint32_t entry)
{
    size_t count = 0;

    for (size_t i = 0; i < length; i++)
        count += streak->history[i] == entry;
    return count;
}

bool access_streak_is_widespread(const struct access_streak *streak, struct monotime now)
{
    const size_t length = (size_t)MIN(streak->history_count, ACCESS_STREAK_HISTORY_LENGTH);
    const size_t error_count = length - count_in_history(streak, length, 0);
    size_t main_victim_count = 0;

    for (size_t i = 0; i < length; i++)
        if (streak->history[i] != 0)
            main_victim_count =
                MAX(main_victim_count, count_in_history(streak, length, streak->history[i]));
    return access_streak_is_repeated(streak, now) && 2 * error_count > length &&
           error_count - main_victim_count >= OTHER_VICTIMS_ERRORS_MIN &&
           monotime_since(streak->last_error_at, now) < FIRST_PAUSE_MAX_NS;
}
