/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/guard/guard.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "vrrp/kernel/guard/rules.h"
#include "vrrp/kernel/netlink/netlink.h"
#include "vrrp/kernel/netlink/nft.h"
#include "vrrp/kernel/netlink/nft_query.h"
#include "vrrp/kernel/netlink/text.h"

/*
 * A rejection may be transient, so the first retry is quick; for a kernel without the egress hook,
 * retries back off.
 */
#define FIRST_RETRY_NS (20 * NS_PER_MS)
#define RETRY_NS       NS_PER_S
#define RETRY_MAX_NS   (64 * NS_PER_S)

/*
 * If another program removes the table, the kernel loses the times of the last adverts. An Active
 * router then gets a grace period when the rules are restored: its addresses stay usable for
 * another `guard`. It gets at most this many without proof in between that it advertises. Otherwise
 * a stalled regha-vrrp would keep its addresses for as long as another program keeps flushing the
 * ruleset.
 */
#define GRACE_PERIODS_MAX     3
#define ADVERT_CHECK_DELAY_NS (50 * NS_PER_MS)
#define LOG_INTERVAL_NS       (60 * 60 * NS_PER_S)

struct kernel_guard {
    struct kernel_guard_params params;
    struct loop *loop;
    struct kernel_nft *nft;
    struct nl_sock *query_socket;
    struct loop_timer refresh_timer;
    char *table;          /* Text of the installed table; NULL if there is none. */
    uint64_t fingerprint; /* Fingerprint of the installed table. */
    bool is_current;      /* The table matches the goal and link generations below. */
    uint32_t goals_generation, links_generation, links_with_ipv4;
    bool may_have_table; /* The kernel may have a table that needs removing. */
    int64_t retry_ns;
    uint64_t rebuild_count;
    int grace_count; /* Grace periods granted since the last proof of an advert. */
    struct monotime last_grace_at;
    bool was_rejected; /* The new table was rejected once; the previous one is still installed. */
    struct log_limit unmarked_log, overrun_log;
};

/* Context for computing grace periods while a new table is generated. */
struct grace_context {
    struct kernel_guard *guard;
    bool was_lost; /* Another program removed all or part of the old table. */
    bool was_granted;
};

/*
 * Returns the remaining validity and the age of the last advert, like kernel_nft_query_left_ms().
 */
static int64_t query_remaining_ms(const struct kernel_guard *guard, const struct kernel_goal *goal,
                                  uint32_t ifindex, int64_t *ret_age_ms)
{
    char name[KERNEL_GUARD_RULES_NAME_BYTES];
    const struct kernel_nft_query_set set = {KERNEL_GUARD_RULES_TABLE,
                                             kernel_guard_rules_alive_set(goal, name)};

    return kernel_nft_query_remaining_ms(guard->query_socket, &set, ifindex, ret_age_ms);
}

/*
 * Returns how long the last advert stays valid under the new rules. Their timeout applies, because
 * after the interval is increased, the next advert comes later than the old rules would wait.
 * Without a recent advert the addresses stay blocked.
 */
static int64_t grace_remaining_ms(void *owner, const struct kernel_goal *goal, uint32_t ifindex)
{
    struct grace_context *grace_context = owner;
    const int64_t max_ms = kernel_guard_rules_timeout_ms(goal);
    int64_t age_ms = 0;
    const int64_t remaining_ms = query_remaining_ms(grace_context->guard, goal, ifindex, &age_ms);

    if (remaining_ms > 0) /* This also covers a table that was only partly removed. */
        return age_ms < max_ms ? max_ms - age_ms : 0;
    if ((remaining_ms == 0 && !grace_context->was_lost) ||
        grace_context->guard->grace_count >= GRACE_PERIODS_MAX)
        return 0;
    grace_context->was_granted = true;
    return max_ms;
}

static bool is_advertising(const struct kernel_guard *guard, const struct kernel_goal *goal)
{
    const struct kernel_links *links = &guard->params.state->links;

    return goal->should_own && kernel_guard_rules_covers(links, goal) &&
           query_remaining_ms(guard, goal, kernel_link_find(links, goal->interface)->link.ifindex,
                              NULL) > 0;
}

/* Returns the longest grace period of any held goal. */
static int64_t longest_grace_ns(const struct kernel_guard *guard)
{
    const struct kernel_desired *desired = &guard->params.state->desired;
    int64_t longest_ms = 0;

    for (size_t i = 0; i < desired->goal_count; i++)
        if (desired->goals[i].goal.should_own &&
            longest_ms < kernel_guard_rules_timeout_ms(&desired->goals[i].goal))
            longest_ms = kernel_guard_rules_timeout_ms(&desired->goals[i].goal);
    return longest_ms * NS_PER_MS;
}

/*
 * A virtual router that is still alive after its grace period has advertised since. One such router
 * is proof for all, because they share a process.
 */
static void reset_grace_count_if_advertising(struct kernel_guard *guard, struct monotime now)
{
    const struct kernel_desired *desired = &guard->params.state->desired;

    if (guard->grace_count == 0 ||
        monotime_since(guard->last_grace_at, now) <= longest_grace_ns(guard))
        return;
    for (size_t i = 0; i < desired->goal_count; i++)
        if (is_advertising(guard, &desired->goals[i].goal)) {
            guard->grace_count = 0;
            return;
        }
}

/*
 * Adverts that lost their mark still count, but a rule that changes marks may cause other problems.
 */
static void warn_if_unmarked(struct kernel_guard *guard, struct monotime now)
{
    static const struct kernel_nft_query_set set = {KERNEL_GUARD_RULES_TABLE,
                                                    KERNEL_GUARD_RULES_UNMARKED_SET};
    uint64_t suppressed;

    if (kernel_nft_query_remaining_ms(guard->query_socket, &set, KERNEL_NFT_QUERY_ANY_KEY, NULL) >
            0 &&
        log_limit_allows(&guard->unmarked_log, LOG_INTERVAL_NS, now, &suppressed))
        log_warning("adverts leave without their mark, a rule of the packet filter takes it away",
                    "look_at=\"nft list ruleset\" suppressed=%llu", (unsigned long long)suppressed);
}

/* Runs every 3 s, so it avoids libnftables, which would read all of the host's tables each time. */
static bool refresh_elements(const struct kernel_guard *guard)
{
    static const char *const sets[] = {KERNEL_GUARD_RULES_GUARDING_SET};
    const struct kernel_state *state = guard->params.state;
    struct kernel_nft_element *elements = calloc(state->links.count + 1, sizeof(*elements));

    if (elements == NULL)
        return false;
    const struct kernel_nft_elements change = {
        .family = NFPROTO_NETDEV,
        .table = KERNEL_GUARD_RULES_TABLE,
        .sets = sets,
        .set_count = 1,
        .elements = elements,
        .element_count =
            kernel_guard_rules_refresh_elements(&state->desired, &state->links, elements),
    };
    const int r = kernel_nft_elements_replace(guard->query_socket, &change);
    free(elements);
    return r == 0;
}

/* If the kernel rejects the elements, retries with libnftables, which reports the reason. */
static int refresh_table(struct kernel_guard *guard, struct monotime now)
{
    const struct kernel_state *state = guard->params.state;

    if (refresh_elements(guard))
        return 0;
    char *commands = kernel_guard_rules_refresh(&state->desired, &state->links);
    const int r = commands == NULL ? -ENOMEM : kernel_nft_run(guard->nft, commands, now);

    free(commands);
    return r;
}

/*
 * Installs the table and the grace periods in one transaction, so that no packet sees one without
 * the other.
 */
static int install_table(struct kernel_guard *guard, const char *table, bool was_lost,
                         struct monotime now)
{
    const struct kernel_state *state = guard->params.state;
    struct grace_context grace_context = {guard, was_lost, false};
    const struct kernel_guard_rules_grace_source source = {&grace_context, grace_remaining_ms};
    char *grace_commands = kernel_guard_rules_grace(&state->desired, &state->links, &source);
    char *commands = kernel_text_join(table, grace_commands);
    int r = commands == NULL ? -ENOMEM : kernel_nft_replace(guard->nft, commands, now);

    guard->may_have_table = true;
    free(grace_commands);
    free(commands);
    if (r == 0 && grace_context.was_granted) {
        guard->grace_count++;
        guard->last_grace_at = now;
    }
    return r == 0 ? refresh_table(guard, now) : r;
}

static void forget_table(struct kernel_guard *guard)
{
    free(guard->table);
    guard->table = NULL;
}

static void schedule_refresh(struct kernel_guard *guard, int64_t wait_ns, struct monotime now)
{
    /* On -ENOMEM, the rules expire and the next change restores them. */
    (void)loop_timer_set(guard->loop, &guard->refresh_timer, monotime_add(now, wait_ns));
}

static int64_t next_refresh_ns(const struct kernel_guard *guard)
{
    const int64_t advert_check_ns = longest_grace_ns(guard) + ADVERT_CHECK_DELAY_NS;

    return guard->grace_count > 0 && advert_check_ns < KERNEL_GUARD_RULES_REFRESH_NS
               ? advert_check_ns
               : KERNEL_GUARD_RULES_REFRESH_NS;
}

/*
 * Kernels before 6.16 reject rules for an interface that has just disappeared, so the old table is
 * kept until the link event arrives. After a second rejection it is removed, because it may block
 * virtual routers that it has no rules for.
 */
static void handle_rejection(struct kernel_guard *guard, bool was_lost, struct monotime now)
{
    if (guard->table != NULL && !was_lost && !guard->was_rejected) {
        guard->was_rejected = true;
        schedule_refresh(guard, FIRST_RETRY_NS, now);
        return;
    }
    forget_table(guard);
    /* kernel_nft_run() logs a failure. */
    (void)kernel_nft_run(guard->nft, kernel_guard_rules_removal(), now);
    schedule_refresh(guard, guard->retry_ns, now);
    if (guard->retry_ns < RETRY_MAX_NS)
        guard->retry_ns *= 2;
}

/* Takes ownership of `table`. `lost` means that another program removed the old one. */
static void apply_table(struct kernel_guard *guard, char *table, bool was_lost, struct monotime now)
{
    const bool was_installed = guard->table != NULL;

    if (table[0] == '\0') {
        free(table);
        forget_table(guard);
        if (guard->may_have_table)
            guard->may_have_table =
                kernel_nft_run(guard->nft, kernel_guard_rules_removal(), now) < 0;
        loop_timer_cancel(guard->loop, &guard->refresh_timer);
    } else if (install_table(guard, table, was_lost, now) == 0) {
        forget_table(guard);
        guard->table = table;
        kernel_nft_mark_accepted(guard->nft);
        if (kernel_nft_query_fingerprint(guard->query_socket, KERNEL_GUARD_RULES_TABLE,
                                         &guard->fingerprint) < 0)
            guard->fingerprint = 0; /* If in doubt, the table will be rebuilt. */
        guard->was_rejected = false;
        guard->retry_ns = RETRY_NS;
        schedule_refresh(guard, next_refresh_ns(guard), now);
    } else {
        free(table);
        handle_rejection(guard, was_lost, now);
    }
    if (was_installed != (guard->table != NULL))
        log_info(guard->table != NULL ? "the guard is in force" : "the guard is not in force", "");
}

/* A table left by a previous regha-net is kept until all goals are known. */
static bool is_installed(const struct kernel_guard *guard, const char *table)
{
    if (guard->table != NULL)
        return strcmp(guard->table, table) == 0;
    return table[0] == '\0' &&
           !(guard->may_have_table && guard->params.state->reconcile.has_all_goals);
}

/* Replaces the table if goals or links require a different one. Returns whether it did. */
static bool update_table(struct kernel_guard *guard, bool was_lost, struct monotime now)
{
    const struct kernel_state *state = guard->params.state;

    if (guard->is_current && guard->goals_generation == state->desired.generation &&
        guard->links_generation == state->links.generation)
        return false;
    char *table = kernel_guard_rules_table(&state->desired, &state->links);
    if (table == NULL) {
        schedule_refresh(guard, RETRY_NS, now);
        return false;
    }
    guard->goals_generation = state->desired.generation;
    guard->links_generation = state->links.generation;
    guard->links_with_ipv4 = state->links.with_ipv4_count;
    guard->is_current = state->reconcile.has_all_goals;
    if (is_installed(guard, table)) {
        guard->was_rejected = false;
        free(table);
        return false;
    }
    apply_table(guard, table, was_lost, now);
    return true;
}

void kernel_guard_update(struct kernel_guard *guard, struct monotime now)
{
    (void)update_table(guard, false, now);
}

static void rebuild_table(struct kernel_guard *guard, struct monotime now)
{
    char *table = guard->table;

    log_warning("another program removed the guard's rules, they are restored" LOG_ID(
                    "somebody removed the guard's rules, they are put back"),
                "rebuilt=%llu", (unsigned long long)++guard->rebuild_count);
    guard->table = NULL;
    apply_table(guard, table, true, now);
}

/*
 * Whether the kernel still has the complete table. Reinstalling it unconditionally could extend the
 * grace period of an Active router that has just stopped advertising: its remaining time is read
 * before the transaction, which may then block while another program loads a large ruleset.
 */
static bool is_table_intact(const struct kernel_guard *guard)
{
    uint64_t fingerprint;

    return kernel_nft_query_fingerprint(guard->query_socket, KERNEL_GUARD_RULES_TABLE,
                                        &fingerprint) == 0 &&
           fingerprint == guard->fingerprint;
}

/* Events are lost while another program loads a very large ruleset. */
static bool is_intact_after_overrun(struct kernel_guard *guard, struct monotime now)
{
    uint64_t suppressed;
    const bool is_intact = is_table_intact(guard);

    if (is_intact && log_limit_allows(&guard->overrun_log, LOG_INTERVAL_NS, now, &suppressed))
        log_info("events of the packet filter were lost, the guard's rules are complete" LOG_ID(
                     "news of the packet filter were lost, the guard's rules are all there"),
                 "suppressed=%llu", (unsigned long long)suppressed);
    return is_intact;
}

/*
 * Deferred to the end of the pass: rules also disappear with their interface, and by then its link
 * event has arrived.
 */
static void handle_table_lost(void *owner, struct monotime now)
{
    schedule_refresh(owner, 0, now);
}

static void handle_refresh(struct loop_timer *timer, struct monotime now)
{
    struct kernel_guard *guard = timer->owner;
    bool was_removed;
    const bool may_be_lost = kernel_nft_consume_loss(guard->nft, &was_removed);

    /* A rejected table is retried on this timer, not on every event. */
    guard->is_current &= guard->table != NULL && !guard->was_rejected;
    if (!update_table(guard, was_removed, now) && guard->table != NULL) {
        reset_grace_count_if_advertising(guard, now);
        warn_if_unmarked(guard, now);
        if (was_removed || (may_be_lost && !is_intact_after_overrun(guard, now)) ||
            (refresh_table(guard, now) < 0 && !is_table_intact(guard)))
            rebuild_table(guard, now);
        else
            schedule_refresh(guard, next_refresh_ns(guard), now);
    }
    /*
     * Other interfaces have gained addresses. Many may do so at once, so the update waits for this
     * timer.
     */
    guard->is_current &= guard->links_with_ipv4 == guard->params.state->links.with_ipv4_count;
    guard->params.on_change(guard->params.owner, now);
}

int kernel_guard_open(struct loop *loop, const struct kernel_guard_params *params,
                      struct kernel_guard **ret_guard, struct err *err)
{
    struct kernel_guard *guard = calloc(1, sizeof(*guard));

    if (guard == NULL)
        return err_set(err, ENOMEM, "no memory for the guard");
    guard->params = *params;
    guard->loop = loop;
    guard->retry_ns = RETRY_NS;
    loop_timer_init(&guard->refresh_timer, "guard", handle_refresh, guard);
    const struct kernel_nft_params nft = {
        .family = NFPROTO_NETDEV,
        .table = KERNEL_GUARD_RULES_TABLE,
        .rejection_message = "the guard's rules were refused, addresses are not guarded",
        .owner = guard,
        .on_table_lost = handle_table_lost,
    };
    int r = kernel_nft_open(loop, &nft, &guard->nft, err);
    guard->query_socket = kernel_nft_query_open(err);
    if (guard->query_socket == NULL)
        r = -EIO;
    else
        guard->may_have_table = kernel_nft_query_table_exists(guard->query_socket, NFPROTO_NETDEV,
                                                              KERNEL_GUARD_RULES_TABLE) > 0;
    if (r < 0) {
        kernel_guard_close(guard);
        return r;
    }
    *ret_guard = guard;
    return 0;
}

void kernel_guard_close(struct kernel_guard *guard)
{
    if (guard == NULL)
        return;
    loop_timer_cancel(guard->loop, &guard->refresh_timer);
    kernel_nft_close(guard->nft);
    kernel_netlink_close(guard->query_socket);
    forget_table(guard);
    free(guard);
}

void kernel_guard_remove(struct kernel_guard *guard)
{
    if (guard->may_have_table)
        (void)kernel_nft_run(guard->nft, kernel_guard_rules_removal(), (struct monotime){0});
    forget_table(guard);
    loop_timer_cancel(guard->loop, &guard->refresh_timer);
}

bool kernel_guard_protects(const struct kernel_guard *guard, const struct kernel_goal *goal)
{
    return guard->table != NULL && kernel_guard_rules_covers(&guard->params.state->links, goal);
}

uint64_t kernel_guard_rebuild_count(const struct kernel_guard *guard)
{
    return guard->rebuild_count;
}
