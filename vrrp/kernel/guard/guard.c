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
#include "vrrp/kernel/netlink/string_builder.h"

/*
 * Retry delays after the kernel rejected the rules. The first retry is quick because the cause may
 * be transient. Later retries back off, because the kernel may lack the egress hook.
 */
#define FIRST_RETRY_DELAY_NS (20 * NS_PER_MS)
#define RETRY_DELAY_NS       NS_PER_S
#define RETRY_DELAY_MAX_NS   (64 * NS_PER_S)

/*
 * Maximum number of consecutive grace periods without an advert.
 *
 * If another program removes the table, the times of the last adverts are lost. When the rules are
 * restored, an Active router's addresses therefore stay usable for one more self-fencing timeout.
 * Without a limit, repeated flushes of the ruleset would let a stalled regha-vrrp keep its
 * addresses.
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
    char *table_text; /* Text of the installed table; NULL if there is none. */
    /* Hash of the installed table's rule handles, used to detect changes by other programs. */
    uint64_t table_fingerprint;
    bool is_table_up_to_date; /* The table is up to date with the generation counters below. */
    uint32_t goals_generation, links_generation, ipv4_link_count;
    bool may_have_kernel_table; /* The kernel may have a table that needs removing. */
    int64_t retry_delay_ns;
    uint64_t rebuild_count;
    /*
     * Times that the addresses were unblocked without a known advert, because the table had been
     * lost. Reset when adverts are seen again.
     */
    int grace_period_count;
    struct monotime last_grace_period_at;
    bool
        was_table_rejected; /* The new table was rejected once; the previous one is still installed. */
    struct log_limit unmarked_advert_log_limit, lost_events_log_limit;
};

/*
 * State for computing how long each router's addresses stay unblocked in a new self-fencing table.
 */
struct grace_period_context {
    struct kernel_guard *guard;
    bool was_table_lost; /* Another program removed all or part of the old table. */
    bool was_grace_granted;
};

/*
 * Returns how many more milliseconds the virtual router's last advert keeps its addresses
 * unblocked; errors as for kernel_nft_query_element_remaining_ms(). `ret_age_ms` receives the advert's age.
 */
static int64_t query_ms_until_fenced(const struct kernel_guard *guard,
                                     const struct kernel_goal *goal, uint32_t ifindex,
                                     int64_t *ret_age_ms)
{
    char name[KERNEL_GUARD_RULES_SET_NAME_BYTES];
    const struct kernel_nft_set_id set = {KERNEL_GUARD_RULES_TABLE,
                                          kernel_guard_rules_advert_set_name(goal, name)};

    return kernel_nft_query_element_remaining_ms(guard->query_socket, &set, ifindex, ret_age_ms);
}

/*
 * Returns how long the addresses stay unblocked after a new table is installed; 0 if there was no
 * recent advert. It uses the new timeout, because the advert interval may just have been increased.
 */
static int64_t grace_remaining_ms(void *owner, const struct kernel_goal *goal, uint32_t ifindex)
{
    struct grace_period_context *grace_period_context = owner;
    const int64_t max_ms = kernel_guard_rules_timeout_ms(goal);
    int64_t age_ms = 0;
    const int64_t remaining_ms =
        query_ms_until_fenced(grace_period_context->guard, goal, ifindex, &age_ms);

    /*
     * The nftables set still records the last advert, so use its age, even if other parts of the
     * table were removed.
     */
    if (remaining_ms > 0)
        return age_ms < max_ms ? max_ms - age_ms : 0;
    if ((remaining_ms == 0 && !grace_period_context->was_table_lost) ||
        grace_period_context->guard->grace_period_count >= GRACE_PERIODS_MAX)
        return 0;
    grace_period_context->was_grace_granted = true;
    return max_ms;
}

static bool is_advertising(const struct kernel_guard *guard, const struct kernel_goal *goal)
{
    const struct kernel_links *links = &guard->params.state->links;

    return goal->should_own && kernel_guard_rules_apply_to_router(links, goal) &&
           query_ms_until_fenced(guard, goal,
                                 kernel_link_find(links, goal->interface)->link.ifindex, NULL) > 0;
}

/*
 * Returns the longest self-fencing timeout among the virtual routers that are Active on this host.
 */
static int64_t longest_fencing_timeout_ns(const struct kernel_guard *guard)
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
 * Resets the count of grace periods (times that addresses were unblocked without an advert) once
 * regha-vrrp is known to send adverts. A virtual router that is still unblocked after the last
 * grace period proves that.
 */
static void reset_grace_periods_if_advertising(struct kernel_guard *guard, struct monotime now)
{
    const struct kernel_desired *desired = &guard->params.state->desired;

    if (guard->grace_period_count == 0 ||
        monotime_since(guard->last_grace_period_at, now) <= longest_fencing_timeout_ns(guard))
        return;
    for (size_t i = 0; i < desired->goal_count; i++)
        if (is_advertising(guard, &desired->goals[i].goal)) {
            guard->grace_period_count = 0;
            return;
        }
}

/*
 * Warns if another program's rule removes the firewall mark from adverts. Self-fencing still works,
 * but such a rule may cause other problems.
 */
static void warn_if_adverts_lack_fwmark(struct kernel_guard *guard, struct monotime now)
{
    static const struct kernel_nft_set_id set = {KERNEL_GUARD_RULES_TABLE,
                                                 KERNEL_GUARD_RULES_UNMARKED_ADVERT_SET};
    uint64_t suppressed_count;

    if (kernel_nft_query_element_remaining_ms(guard->query_socket, &set, KERNEL_NFT_QUERY_ANY_KEY,
                                              NULL) > 0 &&
        log_limit_allows(&guard->unmarked_advert_log_limit, LOG_INTERVAL_NS, now,
                         &suppressed_count))
        log_warning("adverts leave without their mark, a rule of the packet filter takes it away",
                    "look_at=\"nft list ruleset\" suppressed=%llu",
                    (unsigned long long)suppressed_count);
}

/*
 * Renews the nftables set that keeps the rules in effect. It runs every 3 s and therefore bypasses
 * libnftables, which would read all of the host's tables each time.
 */
static bool renew_rules_via_netlink(const struct kernel_guard *guard)
{
    static const char *const sets[] = {KERNEL_GUARD_RULES_ENABLED_LINK_SET};
    const struct kernel_state *state = guard->params.state;
    struct kernel_nft_element *elements = calloc(state->links.count + 1, sizeof(*elements));

    if (elements == NULL)
        return false;
    const struct kernel_nft_set_update change = {
        .family = NFPROTO_NETDEV,
        .table = KERNEL_GUARD_RULES_TABLE,
        .sets = sets,
        .set_count = 1,
        .elements = elements,
        .element_count =
            kernel_guard_rules_build_refresh_elements(&state->desired, &state->links, elements),
    };
    const int r = kernel_nft_elements_replace(guard->query_socket, &change);
    free(elements);
    return r == 0;
}

/*
 * Extends the validity of the rules. If the direct netlink update fails, it retries with
 * libnftables, which reports the reason.
 */
static int renew_rules(struct kernel_guard *guard, struct monotime now)
{
    const struct kernel_state *state = guard->params.state;

    if (renew_rules_via_netlink(guard))
        return 0;
    char *commands = kernel_guard_rules_format_refresh(&state->desired, &state->links);
    const int r = commands == NULL ? -ENOMEM : kernel_nft_run(guard->nft, commands, now);

    free(commands);
    return r;
}

/*
 * Installs the table and the times of the last adverts in one transaction, so that an Active router
 * is not blocked in between.
 */
static int install_table(struct kernel_guard *guard, const char *table, bool was_table_lost,
                         struct monotime now)
{
    const struct kernel_state *state = guard->params.state;
    struct grace_period_context grace_period_context = {guard, was_table_lost, false};
    const struct kernel_guard_grace_period_callback grace_source = {&grace_period_context,
                                                                    grace_remaining_ms};
    char *grace_commands =
        kernel_guard_rules_format_grace_periods(&state->desired, &state->links, &grace_source);
    char *commands = kernel_string_builder_concat(table, grace_commands);
    int r = commands == NULL ? -ENOMEM : kernel_nft_replace_table(guard->nft, commands, now);

    guard->may_have_kernel_table = true;
    free(grace_commands);
    free(commands);
    if (r == 0 && grace_period_context.was_grace_granted) {
        guard->grace_period_count++;
        guard->last_grace_period_at = now;
    }
    return r == 0 ? renew_rules(guard, now) : r;
}

static void free_table_text(struct kernel_guard *guard)
{
    free(guard->table_text);
    guard->table_text = NULL;
}

static void schedule_refresh(struct kernel_guard *guard, int64_t wait_ns, struct monotime now)
{
    /* If the timer cannot be set (-ENOMEM), the rules expire, and the next change restores them. */
    (void)loop_timer_set(guard->loop, &guard->refresh_timer, monotime_add(now, wait_ns));
}

static int64_t next_refresh_delay_ns(const struct kernel_guard *guard)
{
    const int64_t advert_check_ns = longest_fencing_timeout_ns(guard) + ADVERT_CHECK_DELAY_NS;

    return guard->grace_period_count > 0 && advert_check_ns < KERNEL_GUARD_RULES_REFRESH_INTERVAL_NS
               ? advert_check_ns
               : KERNEL_GUARD_RULES_REFRESH_INTERVAL_NS;
}

/*
 * Handles a new table that the kernel rejected. The first time, the old table is kept: Linux before
 * 6.16 rejects rules for an interface that has just disappeared, and its link event will arrive
 * soon. The second time, the old table is removed, because it may block virtual routers that it has
 * no rules for.
 */
static void handle_table_rejected(struct kernel_guard *guard, bool was_table_lost,
                                  struct monotime now)
{
    if (guard->table_text != NULL && !was_table_lost && !guard->was_table_rejected) {
        guard->was_table_rejected = true;
        schedule_refresh(guard, FIRST_RETRY_DELAY_NS, now);
        return;
    }
    free_table_text(guard);
    /* kernel_nft_run() logs a failure. */
    (void)kernel_nft_run(guard->nft, kernel_guard_rules_removal_commands(), now);
    schedule_refresh(guard, guard->retry_delay_ns, now);
    if (guard->retry_delay_ns < RETRY_DELAY_MAX_NS)
        guard->retry_delay_ns *= 2;
}

/*
 * Installs `table`, or removes the installed table if `table` is empty. Takes ownership of `table`.
 * `was_table_lost` means that another program removed the old table.
 */
static void apply_table(struct kernel_guard *guard, char *table, bool was_table_lost,
                        struct monotime now)
{
    const bool was_installed = guard->table_text != NULL;

    if (table[0] == '\0') {
        free(table);
        free_table_text(guard);
        if (guard->may_have_kernel_table)
            guard->may_have_kernel_table =
                kernel_nft_run(guard->nft, kernel_guard_rules_removal_commands(), now) < 0;
        loop_timer_cancel(guard->loop, &guard->refresh_timer);
    } else if (install_table(guard, table, was_table_lost, now) == 0) {
        free_table_text(guard);
        guard->table_text = table;
        kernel_nft_reset_rejection_log(guard->nft);
        /* With a fingerprint of 0, the next integrity check fails and rebuilds the table. */
        if (kernel_nft_query_table_fingerprint(guard->query_socket, KERNEL_GUARD_RULES_TABLE,
                                               &guard->table_fingerprint) < 0)
            guard->table_fingerprint = 0;
        guard->was_table_rejected = false;
        guard->retry_delay_ns = RETRY_DELAY_NS;
        schedule_refresh(guard, next_refresh_delay_ns(guard), now);
    } else {
        free(table);
        handle_table_rejected(guard, was_table_lost, now);
    }
    if (was_installed != (guard->table_text != NULL))
        log_info(guard->table_text != NULL ? "the guard is in force" : "the guard is not in force",
                 "");
}

/*
 * Whether the kernel needs no update to match `table`. A table left by a previous regha-net is kept
 * until regha-vrrp has sent its complete desired state.
 */
static bool is_table_installed(const struct kernel_guard *guard, const char *table)
{
    if (guard->table_text != NULL)
        return strcmp(guard->table_text, table) == 0;
    return table[0] == '\0' &&
           !(guard->may_have_kernel_table && guard->params.state->reconciler.has_all_goals);
}

/*
 * Replaces the table if the virtual routers or interfaces have changed. Returns true if it tried
 * to.
 */
static bool update_table(struct kernel_guard *guard, bool was_table_lost, struct monotime now)
{
    const struct kernel_state *state = guard->params.state;

    if (guard->is_table_up_to_date && guard->goals_generation == state->desired.generation &&
        guard->links_generation == state->links.ipv4_links_generation)
        return false;
    char *table = kernel_guard_rules_format_table(&state->desired, &state->links);
    if (table == NULL) {
        schedule_refresh(guard, RETRY_DELAY_NS, now);
        return false;
    }
    guard->goals_generation = state->desired.generation;
    guard->links_generation = state->links.ipv4_links_generation;
    guard->ipv4_link_count = state->links.ipv4_link_count;
    guard->is_table_up_to_date = state->reconciler.has_all_goals;
    if (is_table_installed(guard, table)) {
        guard->was_table_rejected = false;
        free(table);
        return false;
    }
    apply_table(guard, table, was_table_lost, now);
    return true;
}

void kernel_guard_update_table(struct kernel_guard *guard, struct monotime now)
{
    (void)update_table(guard, false, now);
}

static void rebuild_table(struct kernel_guard *guard, struct monotime now)
{
    char *table = guard->table_text;

    log_warning("another program removed the guard's rules, they are restored" LOG_ID(
                    "somebody removed the guard's rules, they are put back"),
                "rebuilt=%llu", (unsigned long long)++guard->rebuild_count);
    guard->table_text = NULL;
    apply_table(guard, table, true, now);
}

/*
 * Whether the kernel still has the complete table. A needless reinstall must be avoided, because it
 * can delay self-fencing: it copies each router's remaining time from the old table, and that value
 * is too large if the transaction blocks.
 */
static bool is_table_intact(const struct kernel_guard *guard)
{
    uint64_t fingerprint;

    return kernel_nft_query_table_fingerprint(guard->query_socket, KERNEL_GUARD_RULES_TABLE,
                                              &fingerprint) == 0 &&
           fingerprint == guard->table_fingerprint;
}

/*
 * Checks the table after nftables events were lost, which happens while another program loads a
 * very large ruleset.
 */
static bool is_intact_after_lost_events(struct kernel_guard *guard, struct monotime now)
{
    uint64_t suppressed_count;
    const bool is_intact = is_table_intact(guard);

    if (is_intact &&
        log_limit_allows(&guard->lost_events_log_limit, LOG_INTERVAL_NS, now, &suppressed_count))
        log_info("events of the packet filter were lost, the guard's rules are complete" LOG_ID(
                     "news of the packet filter were lost, the guard's rules are all there"),
                 "suppressed=%llu", (unsigned long long)suppressed_count);
    return is_intact;
}

/*
 * Schedules a check of the table for the end of the loop iteration. The rules may have disappeared
 * because their interface was deleted, and its link event must be read first.
 */
static void handle_table_lost(void *owner, struct monotime now)
{
    schedule_refresh(owner, 0, now);
}

static void handle_refresh_timer(struct loop_timer *timer, struct monotime now)
{
    struct kernel_guard *guard = timer->owner;
    bool was_removed;
    const bool may_have_lost_table = kernel_nft_consume_table_loss(guard->nft, &was_removed);

    /*
     * If the kernel rejected the table, retry it now. Retries happen on this timer, not on every
     * event.
     */
    guard->is_table_up_to_date &= guard->table_text != NULL && !guard->was_table_rejected;
    if (!update_table(guard, was_removed, now) && guard->table_text != NULL) {
        reset_grace_periods_if_advertising(guard, now);
        warn_if_adverts_lack_fwmark(guard, now);
        if (was_removed || (may_have_lost_table && !is_intact_after_lost_events(guard, now)) ||
            (renew_rules(guard, now) < 0 && !is_table_intact(guard)))
            rebuild_table(guard, now);
        else
            schedule_refresh(guard, next_refresh_delay_ns(guard), now);
    }
    /*
     * Mark the table outdated if more interfaces have gained an IPv4 address, because each needs an
     * ARP rule. Checking only on this timer combines many such changes into one update.
     */
    guard->is_table_up_to_date &=
        guard->ipv4_link_count == guard->params.state->links.ipv4_link_count;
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
    guard->retry_delay_ns = RETRY_DELAY_NS;
    loop_timer_init(&guard->refresh_timer, "guard", handle_refresh_timer, guard);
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
        guard->may_have_kernel_table =
            kernel_nft_query_table_exists(guard->query_socket, NFPROTO_NETDEV,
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
    free_table_text(guard);
    free(guard);
}

void kernel_guard_remove_table(struct kernel_guard *guard)
{
    if (guard->may_have_kernel_table)
        (void)kernel_nft_run(guard->nft, kernel_guard_rules_removal_commands(),
                             (struct monotime){0});
    free_table_text(guard);
    loop_timer_cancel(guard->loop, &guard->refresh_timer);
}

bool kernel_guard_protects_router(const struct kernel_guard *guard, const struct kernel_goal *goal)
{
    return guard->table_text != NULL &&
           kernel_guard_rules_apply_to_router(&guard->params.state->links, goal);
}

uint64_t kernel_guard_rebuild_count(const struct kernel_guard *guard)
{
    return guard->rebuild_count;
}
