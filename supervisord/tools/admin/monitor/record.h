/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * record - what a managed server's metadata disk remembers across reboots, and the faults that it reveals.
 *
 * Pure: no I/O, clock or global state. The record shares the fate of Garage's database:
 *
 * - Each disk test raises the *sequence number*, unless it is above that of another server. The numbers
 *   of a cluster therefore differ by at most one, however long a node is off. A lower number shows that
 *   the disk or the whole machine was restored from a snapshot.
 * - A falling transaction ID shows that only the database was restored.
 * - A failed disk cannot record its fault, so the record notes each clean stop of the server instead.
 */
#ifndef SUPERVISORD_ADMIN_MONITOR_RECORD_H
#define SUPERVISORD_ADMIN_MONITOR_RECORD_H

#include "supervisord/settings/garage_monitor.h"

/* The unfinished work of the monitor. */
struct admin_record_work {
    bool is_stale;
    uint8_t scan;      /* An enum replica_scan. */
    bool needs_rescan; /* See ADMIN_WORKERS_CLEAR_AND_SCAN. */
};

/* All zero on a new disk. */
struct admin_record {
    uint32_t sequence;
    uint64_t transaction_id;
    bool was_stopped_cleanly;
    bool is_new_server, has_crashed, was_restored; /* Until admin_record_exchange_work(). */
    struct admin_record_work work;
};

/* Advances the numbers, and sets `was_restored`. A `transaction_id` of 0 is unknown. */
void admin_record_advance(struct admin_record *record, struct garage_monitor_peers peers,
                          uint64_t transaction_id);

void admin_record_note_start(struct admin_record *record);

/*
 * Stores the work that the monitor knows of, and returns the work that is new to the monitor.
 * `is_first` is true until a running monitor has received the stored work once.
 */
struct admin_record_work admin_record_exchange_work(struct admin_record *record,
                                                    struct admin_record_work known, bool is_first);

#endif
