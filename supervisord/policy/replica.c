/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/replica.h"

#include <errno.h>

enum replica_test replica_classify_test(int error)
{
    switch (error) {
    case 0:
    case ENOSPC:
    case EDQUOT:
        return REPLICA_TEST_PASSED;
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
    } else if (test == REPLICA_TEST_IMPOSSIBLE) {
        /* Unmounting a failed disk does not repair it. */
        if (history->state == REPLICA_DISK_WORKS)
            history->state = REPLICA_DISK_UNTESTED;
    } else if (history->state < REPLICA_DISK_SUSPECT ||
               ++history->pass_count >= REPLICA_PASSES_TO_RECOVER) {
        *history = (struct replica_disk_history){.state = REPLICA_DISK_WORKS};
    }
}

enum replica_copies replica_evaluate_copies(const struct replica_progress *progress,
                                            struct monotime disrupted_at)
{
    if (progress->has_metadata_of.ns <= disrupted_at.ns)
        return REPLICA_COPIES_SYNCING_METADATA;
    if (progress->has_blocks_of.ns <= disrupted_at.ns)
        return REPLICA_COPIES_FETCHING_BLOCKS;
    return progress->missing_block_count > 0 ? REPLICA_COPIES_MISSING_BLOCKS
                                             : REPLICA_COPIES_COMPLETE;
}

enum replica_reaction replica_choose_reaction(enum replica_disk disk, bool is_server_stopped,
                                              bool can_spare_server)
{
    if (disk != REPLICA_DISK_FAILED)
        return REPLICA_REACTION_NONE;
    /* Garage cannot start without writing, so a stopped server is of no use to pulls. */
    return is_server_stopped || can_spare_server ? REPLICA_REACTION_STOP_SERVER
                                                 : REPLICA_REACTION_REFUSE_PUSHES;
}
