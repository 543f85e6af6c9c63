/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/monitor/record.h"

#include "base/macro.h"

/* Garage does not flush the header, so a power failure can undo a transaction that was visible. */
#define UNDONE_TRANSACTIONS_MAX 2U

static void advance_sequence(struct admin_record *record, struct garage_monitor_peers peers)
{
    if (record->sequence == 0) {
        if (peers.is_known)
            record->sequence = MAX(peers.highest_sequence, 1U);
    } else if (peers.highest_sequence > (uint64_t)record->sequence + 1) {
        record->was_restored = true;
        record->sequence = peers.highest_sequence;
    } else if (record->sequence <= peers.lowest_sequence && record->sequence < UINT32_MAX) {
        record->sequence++;
    }
}

void admin_record_advance(struct admin_record *record, struct garage_monitor_peers peers,
                          uint64_t transaction_id)
{
    advance_sequence(record, peers);
    if (transaction_id == 0)
        return;
    if (transaction_id + UNDONE_TRANSACTIONS_MAX < record->transaction_id)
        record->was_restored = true;
    record->transaction_id = transaction_id;
}

void admin_record_note_start(struct admin_record *record)
{
    if (record->sequence == 0 && record->transaction_id == 0)
        record->is_new_server = true;
    else if (!record->was_stopped_cleanly)
        record->has_crashed = true;
    record->was_stopped_cleanly = false;
}

struct admin_record_work admin_record_exchange_work(struct admin_record *record,
                                                    struct admin_record_work known, bool is_first)
{
    struct admin_record_work added = {.scan = REPLICA_SCAN_NONE};

    if (is_first)
        added = record->work;
    added.is_stale |= record->was_restored;
    if (record->was_restored || record->has_crashed)
        added.scan = REPLICA_SCAN_NEEDED;
    else if (known.scan != REPLICA_SCAN_NONE)
        added.scan = REPLICA_SCAN_NONE;
    record->is_new_server = record->was_restored = record->has_crashed = false;
    record->work = (struct admin_record_work){
        .is_stale = known.is_stale || added.is_stale,
        .scan = added.scan != REPLICA_SCAN_NONE ? added.scan : known.scan,
        .needs_rescan = known.needs_rescan || added.needs_rescan,
    };
    return added;
}
