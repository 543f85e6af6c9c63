/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/free_space.h"

#include "base/macro.h"

#define MIB                     (UINT64_C(1) << 20)
#define DEFAULT_RESERVE_PERCENT 3
#define RESERVE_BYTES_MIN       (1024 * MIB)
#define RESERVE_BYTES_MAX       (65536 * MIB)
#define RESERVE_INODES_MIN      UINT64_C(10000)
#define RESERVE_INODES_MAX      UINT64_C(1000000)

static uint64_t get_default_reserve(uint64_t total, uint64_t min, uint64_t max)
{
    return MIN(MAX(total / 100 * DEFAULT_RESERVE_PERCENT, min), max);
}

static struct free_space_verdict evaluate(const struct free_space_limits *limits,
                                          struct probe_disk_amount amount, uint64_t wanted_reserve,
                                          bool was_full)
{
    /* The limit keeps a small disk usable, such as one that has only metadata. */
    const uint64_t reserve = limits->reserve_mib == 0 ? 0 : MIN(wanted_reserve, amount.total / 4);
    const uint64_t unusable = reserve == 0 ? 0 : amount.total / 100 * limits->unusable_percent;
    struct free_space_verdict verdict = {.level = FREE_SPACE_OK,
                                         .free = amount.free,
                                         .refuse_below = unusable + reserve,
                                         .resume_at = unusable + reserve + reserve / 4};

    if (amount.free < verdict.refuse_below - reserve / 4)
        verdict.level = FREE_SPACE_CRITICAL;
    else if (amount.free < (was_full ? verdict.resume_at : verdict.refuse_below))
        verdict.level = FREE_SPACE_FULL;
    else if (amount.free < verdict.refuse_below + reserve ||
             amount.free < amount.total / 100 * (uint64_t)limits->warning_percent)
        verdict.level = FREE_SPACE_LOW;
    return verdict;
}

struct free_space_verdict free_space_evaluate_disk(const struct free_space_limits *limits,
                                                   const struct probe_disk_usage *usage,
                                                   enum free_space_level previous_level)
{
    const bool was_full = previous_level != FREE_SPACE_OK && previous_level != FREE_SPACE_LOW;
    const uint64_t reserve_bytes =
        limits->reserve_mib == FREE_SPACE_DEFAULT_RESERVE
            ? get_default_reserve(usage->bytes.total, RESERVE_BYTES_MIN, RESERVE_BYTES_MAX)
            : (uint64_t)limits->reserve_mib * MIB;
    const uint64_t reserve_inodes =
        get_default_reserve(usage->inodes.total, RESERVE_INODES_MIN, RESERVE_INODES_MAX);
    const struct free_space_verdict bytes = evaluate(limits, usage->bytes, reserve_bytes, was_full);
    struct free_space_verdict inodes = evaluate(limits, usage->inodes, reserve_inodes, was_full);

    inodes.is_about_inodes = true;
    return inodes.level > bytes.level ? inodes : bytes;
}

bool free_space_applies_peer_level(bool is_directory, enum free_space_level local_level)
{
    return !is_directory || local_level >= FREE_SPACE_LOW;
}

void free_space_decide(struct free_space_decision *decision, enum free_space_level worst_level,
                       int64_t hold_ns, struct monotime now)
{
    decision->ends_uploads = worst_level >= FREE_SPACE_CRITICAL;
    if (worst_level >= FREE_SPACE_FULL) {
        decision->refuses_pushes = true;
        decision->last_full_at = now;
    } else if (monotime_since(decision->last_full_at, now) >= hold_ns) {
        decision->refuses_pushes = false;
    }
}

const char *free_space_level_name(enum free_space_level level)
{
    static const char *const names[FREE_SPACE_LEVEL_COUNT] = {
        [FREE_SPACE_UNREPORTED] = "unknown",
        [FREE_SPACE_UNKNOWN] = "unknown",
        [FREE_SPACE_OK] = "ok",
        [FREE_SPACE_LOW] = "low",
        [FREE_SPACE_FULL] = "full",
        [FREE_SPACE_CRITICAL] = "critical",
        [FREE_SPACE_LOSING_WRITES] = "losing-writes",
    };

    return names[level];
}
