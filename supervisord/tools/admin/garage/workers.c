/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/workers.h"

#include "base/macro.h"

/* Garage checks the token of each call with Argon2, which blocks one of its threads for 70 ms. */
#define BUSY_PAUSE_MIN_NS    NS_PER_S
#define BUSY_PAUSE_MAX_NS    (3 * NS_PER_S)
#define IDLE_PAUSE_NS        (200 * NS_PER_MS)
#define BLOCKS_IDLE_PAUSE_NS NS_PER_S

/* A worker's state lags behind its queue by one iteration. */
#define IDLE_POLL_COUNT 3U
/* Garage 2.5 holds a batch of blocks for 2 s. */
#define BATCHED_IDLE_POLL_COUNT 5U
/* Under constant pushes the hashing never ends, but the older entries are done by then. */
#define HASHING_WAIT_MAX_NS    (15 * NS_PER_S)
#define SCAN_START_TIMEOUT_NS  (5 * NS_PER_MINUTE)
#define SYNC_START_TIMEOUT_NS  (30 * NS_PER_S)
#define DEFAULT_RPC_TIMEOUT_MS 300000U
#define BLOCK_DELAY_MARGIN_NS  (15 * NS_PER_S)
/* A scan costs four flushed transactions per block, or one if blocks are queued in batches. */
#define SCAN_NS_PER_BLOCK         (30 * NS_PER_MS)
#define BATCHED_SCAN_NS_PER_BLOCK (SCAN_NS_PER_BLOCK / 4)

/*
 * Garage checks a new block after twice its RPC timeout. If it keeps delays, a block that was
 * briefly without a reference stays queued for the time of its deletion. That happens when a server
 * learns of the end of an upload before it learns of the layer.
 */
static int64_t get_block_delay_ns(uint32_t rpc_timeout_ms, bool keeps_delays)
{
    const int64_t timeout_ms = rpc_timeout_ms > 0 ? rpc_timeout_ms : DEFAULT_RPC_TIMEOUT_MS;
    int64_t delay_ns = 2 * timeout_ms * NS_PER_MS;

    if (keeps_delays)
        delay_ns = MAX(delay_ns, ADMIN_WORKERS_DELETION_DELAY_NS);
    return delay_ns + BLOCK_DELAY_MARGIN_NS;
}

static int64_t estimate_scan_ns(struct admin_workers_server server)
{
    return server.block_count *
           (server.keeps_delays ? BATCHED_SCAN_NS_PER_BLOCK : SCAN_NS_PER_BLOCK);
}

enum admin_workers_method admin_workers_choose_method(struct admin_workers_server server)
{
    if (estimate_scan_ns(server) >= get_block_delay_ns(server.rpc_timeout_ms, server.keeps_delays))
        return ADMIN_WORKERS_AWAIT_CHECKS;
    return server.keeps_delays ? ADMIN_WORKERS_CLEAR_AND_SCAN : ADMIN_WORKERS_SCAN;
}

enum admin_workers_method admin_workers_restrict_method(enum admin_workers_method method,
                                                        bool is_layout_pending, bool may_be_cleared)
{
    if (method == ADMIN_WORKERS_CLEAR_AND_SCAN && is_layout_pending)
        return ADMIN_WORKERS_SCAN;
    if (method == ADMIN_WORKERS_AWAIT_CHECKS && may_be_cleared)
        return ADMIN_WORKERS_SCAN;
    return method;
}

bool admin_workers_is_clearable(struct admin_workers_server server)
{
    /* The factor of 2 is a margin for growth and for uneven partitions. */
    server.block_count /= 2;
    return admin_workers_choose_method(server) == ADMIN_WORKERS_CLEAR_AND_SCAN;
}

uint64_t admin_workers_count_required_files(struct admin_workers_server server)
{
    return server.block_count - MIN(server.queue_length, (uint64_t)server.block_count);
}

int64_t admin_workers_estimate_ns(struct admin_workers_server server)
{
    if (admin_workers_choose_method(server) == ADMIN_WORKERS_AWAIT_CHECKS)
        return get_block_delay_ns(server.rpc_timeout_ms, server.keeps_delays);
    return estimate_scan_ns(server);
}

static bool has_work_ahead(const struct admin_workers_wait *wait,
                           const struct admin_workers *workers, int64_t elapsed_ns)
{
    const int64_t delay_ns = get_block_delay_ns(wait->rpc_timeout_ms, workers->keeps_delays);
    const bool has_delayed_checks = workers->queue_length > 0 && elapsed_ns < delay_ns;
    const bool scan_skips_delayed_checks = workers->keeps_delays && !wait->is_queue_cleared;

    switch (wait->goal) {
    case ADMIN_WORKERS_HASHED_TABLES:
        return workers->is_hashing &&
               (workers->has_hashing_failed || elapsed_ns < HASHING_WAIT_MAX_NS);
    case ADMIN_WORKERS_SYNCED_TABLES:
    case ADMIN_WORKERS_DELIVERED_TABLES:
        return workers->is_syncing;
    case ADMIN_WORKERS_DELAYED_BLOCKS:
        return has_delayed_checks;
    case ADMIN_WORKERS_QUEUED_BLOCKS:
        return workers->is_scanning;
    case ADMIN_WORKERS_SCANNED_BLOCKS:
        return workers->is_scanning || (scan_skips_delayed_checks && has_delayed_checks);
    case ADMIN_WORKERS_DUE_BLOCKS:
        break;
    }
    return false;
}

static enum admin_workers_verdict evaluate_delivery(const struct admin_workers_wait *wait,
                                                    const struct admin_workers_delivery *delivery,
                                                    int64_t elapsed_ns)
{
    if (delivery->oldest_sync_id <= wait->previous_sync_id)
        return elapsed_ns < SYNC_START_TIMEOUT_NS ? ADMIN_WORKERS_BUSY : ADMIN_WORKERS_SYNC_LOST;
    return delivery->failure[0] == '\0' ? ADMIN_WORKERS_DONE : ADMIN_WORKERS_UNDELIVERED;
}

enum admin_workers_verdict admin_workers_evaluate(struct admin_workers_wait *wait,
                                                  const struct admin_workers *workers,
                                                  struct monotime now)
{
    const int64_t elapsed_ns = monotime_since(wait->started_at, now);
    const bool is_about_blocks = wait->goal >= ADMIN_WORKERS_DUE_BLOCKS;

    if (wait->goal >= ADMIN_WORKERS_QUEUED_BLOCKS &&
        workers->last_scan_id <= wait->previous_scan_id)
        return elapsed_ns < SCAN_START_TIMEOUT_NS ? ADMIN_WORKERS_BUSY : ADMIN_WORKERS_SCAN_LOST;
    if (has_work_ahead(wait, workers, elapsed_ns)) {
        wait->idle_count = 0;
        return ADMIN_WORKERS_BUSY;
    }
    if (wait->goal == ADMIN_WORKERS_HASHED_TABLES)
        return ADMIN_WORKERS_DONE;
    if (wait->goal == ADMIN_WORKERS_DELIVERED_TABLES && workers->delivery.is_reported)
        return evaluate_delivery(wait, &workers->delivery, elapsed_ns);
    /* The idle polls need not be consecutive, because newer pushes keep adding blocks. */
    if (is_about_blocks && workers->is_queueing)
        return ADMIN_WORKERS_BUSY;
    if (is_about_blocks && workers->is_fetching && wait->goal != ADMIN_WORKERS_QUEUED_BLOCKS)
        return ADMIN_WORKERS_BUSY;
    const unsigned needed_count =
        is_about_blocks && workers->keeps_delays ? BATCHED_IDLE_POLL_COUNT : IDLE_POLL_COUNT;
    return ++wait->idle_count >= needed_count ? ADMIN_WORKERS_DONE : ADMIN_WORKERS_BUSY;
}

int64_t admin_workers_choose_pause_ns(const struct admin_workers_wait *wait, bool was_idle,
                                      struct monotime now)
{
    const int64_t growing_ns = monotime_since(wait->started_at, now) / 4;

    if (was_idle)
        return wait->goal >= ADMIN_WORKERS_DUE_BLOCKS ? BLOCKS_IDLE_PAUSE_NS : IDLE_PAUSE_NS;
    return MIN(MAX(growing_ns, BUSY_PAUSE_MIN_NS), BUSY_PAUSE_MAX_NS);
}
