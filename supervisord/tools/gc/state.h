/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state - the state of one run of regha-gc, which all its steps share.
 */
#ifndef SUPERVISORD_GC_STATE_H
#define SUPERVISORD_GC_STATE_H

#include <time.h>

#include "supervisord/distribution/registry_storage.h"
#include "supervisord/tools/gc/removal/journal.h"
#include "supervisord/tools/gc/removal_log.h"

struct gc_run {
    int socket;
    const struct gc_job *job;
    const struct registry_storage *config;
    struct store *store;
    struct gc_report *report;
    struct err *err;
    struct gc_mark_state mark;
    struct gc_journal_listing listing;
    struct gc_removal_log removal_log;
    int64_t start_ns; /* Start of the gc run on the storage's clock; all ages are relative to it. */
    struct monotime next_report_at, next_renewal_at;
    struct monotime next_blob_read_at; /* For gc.verify_rate. */
    timer_t self_kill_timer;
    bool has_gc_lock;       /* Also set while the storage has no space for the lock; see lease.h. */
    bool has_begun_removal; /* The nodes have received GC_REQUEST_BEGIN_REMOVAL. */
    bool is_storage_settled; /* The storage is known to have no unfinished removal. */
    bool is_sweeping;        /* An abort could leave a push incomplete; see `stop_cause`. */
    bool is_deleting;
    bool may_have_stale_replica; /* A storage node missed writes in a sweep; see lease.h. */
    struct err stop_cause; /* Why the run must end as soon as it has repaired; usually empty. */
};

#endif
