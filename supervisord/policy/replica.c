/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/replica.h"

#include <errno.h>

#include "base/macro.h"

#define RETRY_DOUBLINGS_MAX 7U
/* `stale_at` advances every second while its cause lasts, and a sync would be in vain until then. */
#define STALE_QUIET_NS (3 * NS_PER_S)
/* A scan takes about a microsecond per object, and several can follow each other. */
#define SCAN_PAUSE_NS_PER_OBJECT INT64_C(6000)
#define SCAN_PAUSE_MAX_NS        (30 * NS_PER_S)

enum replica_test replica_classify_test(int error)
{
    switch (error) {
    case 0:
        return REPLICA_TEST_PASSED;
    case ENOSPC:
    case EDQUOT:
        return REPLICA_TEST_NO_SPACE;
    case EIO:
    case EROFS:
    case EUCLEAN: /* ext4 and XFS report corruption with this error and the next. */
    case EBADMSG:
    case ENODATA: /* The block layer's medium error, and its transport and target errors. */
    case ENOLINK:
    case EREMOTEIO:
    case ETIMEDOUT:
    case ENODEV:
    case ENOTCONN:
    case ESTALE:
        return REPLICA_TEST_FAILED;
    default:
        return REPLICA_TEST_IMPOSSIBLE;
    }
}

static void record_fault(struct replica_disk_history *history, bool is_conclusive)
{
    history->is_failing = true;
    history->is_exhausted = false;
    history->pass_count = 0;
    if (is_conclusive)
        history->state = REPLICA_DISK_FAILED;
    else if (history->state != REPLICA_DISK_FAILED)
        history->state = REPLICA_DISK_SUSPECT;
}

void replica_record_test(struct replica_disk_history *history, enum replica_test test)
{
    if (test == REPLICA_TEST_RUNNING) {
        if (++history->running_s >= REPLICA_STALL_SUSPECT_S)
            record_fault(history, history->running_s >= REPLICA_STALL_FAILED_S);
        return;
    }
    history->running_s = 0;
    history->is_failing = false;
    if (test == REPLICA_TEST_FAILED) {
        record_fault(history, ++history->error_count >= REPLICA_ERRORS_TO_FAIL);
    } else if (test == REPLICA_TEST_NO_SPACE) {
        /* Never conclusive, because the server still serves pulls. */
        record_fault(history, false);
        history->is_exhausted = history->state == REPLICA_DISK_SUSPECT;
    } else if (test == REPLICA_TEST_IMPOSSIBLE) {
        /* Unmounting a failed disk does not repair it. */
        if (history->state == REPLICA_DISK_WORKS)
            history->state = REPLICA_DISK_UNTESTED;
    } else if (history->state < REPLICA_DISK_SUSPECT ||
               ++history->pass_count >= REPLICA_PASSES_TO_RECOVER) {
        *history = (struct replica_disk_history){.state = REPLICA_DISK_WORKS};
    }
}

bool replica_is_stale(const struct replica_progress *progress)
{
    return progress->stale_at.ns != 0 && progress->has_metadata_of.ns <= progress->stale_at.ns;
}

void replica_record_damage(struct replica_progress *progress, struct monotime now)
{
    progress->damaged_at = now;
    progress->scan = REPLICA_SCAN_NEEDED;
}

static bool lacks_metadata(const struct replica_progress *progress, struct monotime disrupted_at)
{
    return progress->has_metadata_of.ns <= MAX(disrupted_at.ns, progress->damaged_at.ns);
}

enum replica_copies replica_evaluate_copies(const struct replica_progress *progress,
                                            struct monotime disrupted_at)
{
    if (lacks_metadata(progress, disrupted_at))
        return REPLICA_COPIES_SYNCING_METADATA;
    if (progress->has_blocks_of.ns <= disrupted_at.ns || progress->scan != REPLICA_SCAN_NONE)
        return REPLICA_COPIES_FETCHING_BLOCKS;
    return progress->missing_block_count > 0 ? REPLICA_COPIES_MISSING_BLOCKS
                                             : REPLICA_COPIES_COMPLETE;
}

enum replica_step replica_choose_step(const struct replica_progress *progress,
                                      struct monotime disrupted_at, struct monotime check_after,
                                      struct monotime now)
{
    if (lacks_metadata(progress, disrupted_at))
        return REPLICA_STEP_SYNC_METADATA;
    if (replica_is_stale(progress) && monotime_since(progress->stale_at, now) >= STALE_QUIET_NS)
        return REPLICA_STEP_SYNC_METADATA;
    if (progress->scan == REPLICA_SCAN_NEEDED)
        return REPLICA_STEP_QUEUE_SCAN;
    /* A catch-up is finished first, or frequent requests would keep it from ever ending. */
    if (progress->has_blocks_of.ns < progress->has_metadata_of.ns ||
        progress->scan == REPLICA_SCAN_QUEUED)
        return REPLICA_STEP_FETCH_BLOCKS;
    if (progress->has_metadata_of.ns <= check_after.ns && check_after.ns < now.ns)
        return REPLICA_STEP_SYNC_METADATA;
    return REPLICA_STEP_COUNT_ERRORS;
}

void replica_record_step(struct replica_progress *progress, enum replica_step step,
                         struct monotime started_at)
{
    if (started_at.ns <= progress->damaged_at.ns)
        return;
    if (step == REPLICA_STEP_SYNC_METADATA) {
        progress->has_metadata_of = started_at;
    } else if (step == REPLICA_STEP_QUEUE_SCAN) {
        progress->scan = REPLICA_SCAN_QUEUED;
    } else if (step == REPLICA_STEP_FETCH_BLOCKS) {
        progress->has_blocks_of = progress->has_metadata_of;
        progress->scan = REPLICA_SCAN_NONE;
    }
}

int64_t replica_get_retry_delay_ns(uint32_t failure_count)
{
    return NS_PER_S << MIN(failure_count, RETRY_DOUBLINGS_MAX);
}

int64_t replica_get_scan_pause_ns(uint32_t object_count)
{
    return MIN(object_count * SCAN_PAUSE_NS_PER_OBJECT, SCAN_PAUSE_MAX_NS);
}

enum replica_reaction replica_choose_reaction(enum replica_disk disk, bool is_server_stopped,
                                              bool can_spare_server, unsigned unstopped_s)
{
    if (disk != REPLICA_DISK_FAILED)
        return REPLICA_REACTION_NONE;
    /* Garage cannot start without writing, so a stopped server is of no use to pulls. */
    if (is_server_stopped)
        return REPLICA_REACTION_STOP_SERVER;
    if (can_spare_server && unstopped_s <= REPLICA_STOP_TIMEOUT_S)
        return REPLICA_REACTION_STOP_SERVER;
    return REPLICA_REACTION_REFUSE_PUSHES;
}
