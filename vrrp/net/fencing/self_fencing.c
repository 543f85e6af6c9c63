/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/fencing/self_fencing.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/log.h"
#include "vrrp/net/fencing/fencing_rules.h"
#include "vrrp/net/netlink/netlink.h"
#include "vrrp/net/netlink/nft.h"
#include "vrrp/net/netlink/nft_query.h"
#include "vrrp/net/netlink/string_builder.h"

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

struct net_self_fencing {
    struct net_self_fencing_params params;
    struct loop *loop;
    struct net_nft *nft;
    struct nl_sock *query_socket;
    struct loop_timer renewal_timer;
    char *table_text; /* Text of the installed table; NULL if there is none. */
    /* Hash of the installed table's rule handles, used to detect changes by other programs. */
    uint64_t table_fingerprint;
    bool is_table_up_to_date; /* The table is up to date with the generation counters below. */
    uint32_t desired_state_generation, ipv4_link_change_count, ipv4_link_count;
    bool may_have_table_in_kernel; /* The kernel may have a table that needs removing. */
    int64_t retry_delay_ns;
    uint64_t table_restore_count;
    /*
     * Times that the addresses were unblocked without a known advert, because the table had been
     * lost. Reset when adverts are seen again.
     */
    int grace_period_count;
    struct monotime last_grace_period_at;
    /* The new table was rejected once; the previous one is still installed. */
    bool was_table_rejected;
    struct log_limit unmarked_advert_log_limit, lost_events_log_limit;
};

/*
 * State for computing how long each router's addresses stay unblocked in a new self-fencing table.
 */
struct grace_period_context {
    struct net_self_fencing *fencing;
    bool was_table_lost; /* Another program removed all or part of the old table. */
    bool was_grace_period_granted;
};

/*
 * Returns how many more milliseconds the virtual router's last advert keeps its addresses
 * unblocked; errors as for net_nft_query_element_remaining_ms(). `ret_advert_age_ms` receives
 * the advert's age.
 */
static int64_t query_ms_until_fenced(const struct net_self_fencing *fencing,
                                     const struct net_address_desired_state *desired_state,
                                     uint32_t ifindex, int64_t *ret_advert_age_ms)
{
    char name[NET_FENCING_NFT_SET_NAME_BYTES];
    const struct net_nft_object_id set = {NFPROTO_NETDEV, NET_FENCING_NFT_TABLE,
                                          net_fencing_rules_advert_set_name(desired_state, name)};

    return net_nft_query_element_remaining_ms(fencing->query_socket, &set, ifindex,
                                              ret_advert_age_ms);
}

/*
 * Returns how long the addresses stay unblocked after a new table is installed; 0 if there was no
 * recent advert. It uses the new timeout, because the advert interval may just have been increased.
 */
static int64_t grace_period_remaining_ms(void *owner,
                                         const struct net_address_desired_state *desired_state,
                                         uint32_t ifindex)
{
    struct grace_period_context *grace_period_context = owner;
    const int64_t fencing_timeout_ms = net_fencing_rules_timeout_ms(desired_state);
    int64_t advert_age_ms = 0;
    const int64_t remaining_ms = query_ms_until_fenced(grace_period_context->fencing, desired_state,
                                                       ifindex, &advert_age_ms);

    /*
     * The nftables set still records the last advert, so use its age, even if other parts of the
     * table were removed.
     */
    if (remaining_ms > 0)
        return advert_age_ms < fencing_timeout_ms ? fencing_timeout_ms - advert_age_ms : 0;
    if ((remaining_ms == 0 && !grace_period_context->was_table_lost) ||
        grace_period_context->fencing->grace_period_count >= GRACE_PERIODS_MAX)
        return 0;
    grace_period_context->was_grace_period_granted = true;
    return fencing_timeout_ms;
}

static bool has_recently_sent_advert(const struct net_self_fencing *fencing,
                                     const struct net_address_desired_state *desired_state)
{
    const struct net_links *links = &fencing->params.state->links;

    return desired_state->should_own_addresses &&
           net_fencing_rules_can_cover_router(links, desired_state) &&
           query_ms_until_fenced(fencing, desired_state,
                                 net_link_find(links, desired_state->interface)->link.ifindex,
                                 NULL) > 0;
}

/*
 * Returns the longest self-fencing timeout among the virtual routers that are Active on this host.
 */
static int64_t longest_fencing_timeout_ns(const struct net_self_fencing *fencing)
{
    const struct net_desired_state *desired = &fencing->params.state->desired;
    int64_t longest_timeout_ms = 0;

    for (size_t i = 0; i < desired->router_count; i++)
        if (desired->routers[i].desired_state.should_own_addresses)
            longest_timeout_ms =
                MAX(longest_timeout_ms,
                    net_fencing_rules_timeout_ms(&desired->routers[i].desired_state));
    return longest_timeout_ms * NS_PER_MS;
}

/*
 * Resets the count of grace periods (times that addresses were unblocked without an advert) once
 * regha-vrrp is known to send adverts. If a router is still unblocked after the last grace period
 * has expired, only a real advert can have unblocked it.
 */
static void reset_grace_periods_if_advertising(struct net_self_fencing *fencing,
                                               struct monotime now)
{
    const struct net_desired_state *desired = &fencing->params.state->desired;

    if (fencing->grace_period_count == 0 ||
        monotime_since(fencing->last_grace_period_at, now) <= longest_fencing_timeout_ns(fencing))
        return;
    for (size_t i = 0; i < desired->router_count; i++)
        if (has_recently_sent_advert(fencing, &desired->routers[i].desired_state)) {
            fencing->grace_period_count = 0;
            return;
        }
}

/*
 * Warns if another program's rule removes the firewall mark from adverts. Self-fencing still works,
 * but such a rule may cause other problems.
 */
static void warn_if_adverts_lack_fwmark(struct net_self_fencing *fencing, struct monotime now)
{
    static const struct net_nft_object_id set = {NFPROTO_NETDEV, NET_FENCING_NFT_TABLE,
                                                 NET_FENCING_NO_FWMARK_ADVERT_SET};
    uint64_t suppressed_count;

    if (net_nft_query_element_remaining_ms(fencing->query_socket, &set, NET_NFT_QUERY_ANY_KEY,
                                           NULL) > 0 &&
        log_limit_allows(&fencing->unmarked_advert_log_limit, LOG_INTERVAL_NS, now,
                         &suppressed_count))
        log_warning(
            "a firewall rule overwrites the fwmark that self-fencing sets on VRRP advertisements" LOG_ID(
                "adverts leave without their mark, a rule of the packet filter takes it away"),
            "look_at=\"nft list ruleset\" suppressed=%llu", (unsigned long long)suppressed_count);
}

/*
 * Renews the nftables set that keeps the rules in effect. It runs every 3 s and therefore bypasses
 * libnftables, which would read all of the host's tables each time.
 */
static bool renew_rules_via_netlink(const struct net_self_fencing *fencing)
{
    static const char *const set_names[] = {NET_FENCING_ENABLED_INTERFACE_SET};
    const struct net_state *state = fencing->params.state;
    struct net_nft_element *elements = calloc(state->links.count + 1, sizeof(*elements));

    if (elements == NULL)
        return false;
    const struct net_nft_set_update change = {
        .family = NFPROTO_NETDEV,
        .table = NET_FENCING_NFT_TABLE,
        .set_names = set_names,
        .set_count = 1,
        .elements = elements,
        .element_count =
            net_fencing_rules_build_renewal_elements(&state->desired, &state->links, elements),
    };
    const int r = net_nft_elements_replace(fencing->query_socket, &change);
    free(elements);
    return r == 0;
}

/*
 * Extends the validity of the rules. If the direct netlink update fails, it retries with
 * libnftables, which reports the reason.
 */
static int renew_rules(struct net_self_fencing *fencing, struct monotime now)
{
    const struct net_state *state = fencing->params.state;

    if (renew_rules_via_netlink(fencing))
        return 0;
    return net_nft_run_and_free(
        fencing->nft, net_fencing_rules_format_renewal(&state->desired, &state->links), now);
}

/*
 * Installs the table and the times of the last adverts in one transaction, so that an Active router
 * is not blocked in between.
 */
static int install_table(struct net_self_fencing *fencing, const char *table, bool was_table_lost,
                         struct monotime now)
{
    const struct net_state *state = fencing->params.state;
    struct grace_period_context grace_period_context = {fencing, was_table_lost, false};
    const struct net_fencing_grace_period_callback grace_period_callback = {
        &grace_period_context, grace_period_remaining_ms};
    char *grace_period_commands = net_fencing_rules_format_grace_periods(
        &state->desired, &state->links, &grace_period_callback);
    const int r = net_nft_replace_table(
        fencing->nft, net_string_builder_prepend(table, grace_period_commands), now);

    fencing->may_have_table_in_kernel = true;
    if (r == 0 && grace_period_context.was_grace_period_granted) {
        fencing->grace_period_count++;
        fencing->last_grace_period_at = now;
    }
    return r == 0 ? renew_rules(fencing, now) : r;
}

static void free_table_text(struct net_self_fencing *fencing)
{
    free(fencing->table_text);
    fencing->table_text = NULL;
}

static void schedule_rule_renewal(struct net_self_fencing *fencing, int64_t wait_ns,
                                  struct monotime now)
{
    /* If the timer cannot be set (-ENOMEM), the rules expire, and the next change restores them. */
    (void)loop_timer_set(fencing->loop, &fencing->renewal_timer, monotime_add(now, wait_ns));
}

static int64_t next_renewal_delay_ns(const struct net_self_fencing *fencing)
{
    const int64_t advert_check_delay_ns =
        longest_fencing_timeout_ns(fencing) + ADVERT_CHECK_DELAY_NS;

    return fencing->grace_period_count > 0
               ? MIN(advert_check_delay_ns, NET_FENCING_RULES_RENEW_INTERVAL_NS)
               : NET_FENCING_RULES_RENEW_INTERVAL_NS;
}

/*
 * Handles a new table that the kernel rejected. The first time, the old table is kept: Linux before
 * 6.16 rejects rules for an interface that has just disappeared, and its link event will arrive
 * soon. The second time, the old table is removed, because it may block virtual routers that it has
 * no rules for.
 */
static void handle_table_rejected(struct net_self_fencing *fencing, bool was_table_lost,
                                  struct monotime now)
{
    if (fencing->table_text != NULL && !was_table_lost && !fencing->was_table_rejected) {
        fencing->was_table_rejected = true;
        schedule_rule_renewal(fencing, FIRST_RETRY_DELAY_NS, now);
        return;
    }
    free_table_text(fencing);
    /* net_nft_run() logs a failure. */
    (void)net_nft_run(fencing->nft, NET_FENCING_REMOVAL_COMMANDS, now);
    schedule_rule_renewal(fencing, fencing->retry_delay_ns, now);
    fencing->retry_delay_ns =
        duration_next_backoff_ns(fencing->retry_delay_ns, RETRY_DELAY_NS, RETRY_DELAY_MAX_NS);
}

/*
 * Installs `table`, or removes the installed table if `table` is empty. Takes ownership of `table`.
 * `was_table_lost` means that another program removed the old table.
 */
static void install_or_remove_table(struct net_self_fencing *fencing, char *table,
                                    bool was_table_lost, struct monotime now)
{
    const bool was_installed = fencing->table_text != NULL;

    if (table[0] == '\0') {
        free(table);
        free_table_text(fencing);
        if (fencing->may_have_table_in_kernel)
            fencing->may_have_table_in_kernel =
                net_nft_run(fencing->nft, NET_FENCING_REMOVAL_COMMANDS, now) < 0;
        loop_timer_cancel(fencing->loop, &fencing->renewal_timer);
    } else if (install_table(fencing, table, was_table_lost, now) == 0) {
        free_table_text(fencing);
        fencing->table_text = table;
        net_nft_rearm_rejection_logging(fencing->nft);
        /* With a fingerprint of 0, the next integrity check fails and rebuilds the table. */
        if (net_nft_query_table_fingerprint(fencing->query_socket, NET_FENCING_NFT_TABLE,
                                            &fencing->table_fingerprint) < 0)
            fencing->table_fingerprint = 0;
        fencing->was_table_rejected = false;
        fencing->retry_delay_ns = RETRY_DELAY_NS;
        schedule_rule_renewal(fencing, next_renewal_delay_ns(fencing), now);
    } else {
        free(table);
        handle_table_rejected(fencing, was_table_lost, now);
    }
    if (was_installed != (fencing->table_text != NULL))
        log_info(fencing->table_text != NULL ? "self-fencing is enabled"
                                             : "self-fencing is disabled",
                 "");
}

/*
 * Whether the kernel needs no update to match `table`. A table left by a previous regha-net is kept
 * until regha-vrrp has sent its complete desired state.
 */
static bool is_table_installed(const struct net_self_fencing *fencing, const char *table)
{
    if (fencing->table_text != NULL)
        return strcmp(fencing->table_text, table) == 0;
    return table[0] == '\0' && !(fencing->may_have_table_in_kernel &&
                                 fencing->params.state->reconciler.has_complete_desired_state);
}

/*
 * Replaces the table if the virtual routers or interfaces have changed. Returns true if it tried
 * to.
 */
static bool update_table(struct net_self_fencing *fencing, bool was_table_lost, struct monotime now)
{
    const struct net_state *state = fencing->params.state;

    if (fencing->is_table_up_to_date &&
        fencing->desired_state_generation == state->desired.generation &&
        fencing->ipv4_link_change_count == state->links.ipv4_link_change_count)
        return false;
    char *table = net_fencing_rules_format_table(&state->desired, &state->links);
    if (table == NULL) {
        schedule_rule_renewal(fencing, RETRY_DELAY_NS, now);
        return false;
    }
    fencing->desired_state_generation = state->desired.generation;
    fencing->ipv4_link_change_count = state->links.ipv4_link_change_count;
    fencing->ipv4_link_count = state->links.ipv4_link_count;
    fencing->is_table_up_to_date = state->reconciler.has_complete_desired_state;
    if (is_table_installed(fencing, table)) {
        fencing->was_table_rejected = false;
        free(table);
        return false;
    }
    install_or_remove_table(fencing, table, was_table_lost, now);
    return true;
}

void net_self_fencing_update_table(struct net_self_fencing *fencing, struct monotime now)
{
    (void)update_table(fencing, false, now);
}

static void restore_removed_table(struct net_self_fencing *fencing, struct monotime now)
{
    char *table = fencing->table_text;

    log_warning("another program removed the self-fencing nftables rules, restoring them" LOG_ID(
                    "somebody removed the guard's rules, they are put back"),
                "rebuilt=%llu", (unsigned long long)++fencing->table_restore_count);
    fencing->table_text = NULL;
    install_or_remove_table(fencing, table, true, now);
}

/*
 * Whether the kernel still has the complete table. This check avoids needless reinstalls, which can
 * delay self-fencing. A reinstall reads the time left until each router is fenced and writes it
 * into the new table, so any delay between the two steps extends that time.
 */
static bool is_table_intact(const struct net_self_fencing *fencing)
{
    uint64_t fingerprint;

    return net_nft_query_table_fingerprint(fencing->query_socket, NET_FENCING_NFT_TABLE,
                                           &fingerprint) == 0 &&
           fingerprint == fencing->table_fingerprint;
}

/*
 * Checks the table after nftables events were lost, which happens while another program loads a
 * very large ruleset.
 */
static bool is_intact_after_lost_events(struct net_self_fencing *fencing, struct monotime now)
{
    uint64_t suppressed_count;
    const bool is_intact = is_table_intact(fencing);

    if (is_intact &&
        log_limit_allows(&fencing->lost_events_log_limit, LOG_INTERVAL_NS, now, &suppressed_count))
        log_info("nftables events were lost; the self-fencing rules are intact", "suppressed=%llu",
                 (unsigned long long)suppressed_count);
    return is_intact;
}

/*
 * Schedules a check of the table for the end of the loop iteration. The rules may have disappeared
 * because their interface was deleted, and its link event must be read first.
 */
static void handle_table_lost(void *owner, struct monotime now)
{
    schedule_rule_renewal(owner, 0, now);
}

static void handle_renewal_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_self_fencing *fencing = timer->owner;
    bool was_removed;
    const bool may_have_lost_table = net_nft_check_and_clear_table_loss(fencing->nft, &was_removed);

    /*
     * If the kernel rejected the table, retry it now. Retries happen on this timer, not on every
     * event.
     */
    fencing->is_table_up_to_date &= fencing->table_text != NULL && !fencing->was_table_rejected;
    if (!update_table(fencing, was_removed, now) && fencing->table_text != NULL) {
        reset_grace_periods_if_advertising(fencing, now);
        warn_if_adverts_lack_fwmark(fencing, now);
        if (was_removed || (may_have_lost_table && !is_intact_after_lost_events(fencing, now)) ||
            (renew_rules(fencing, now) < 0 && !is_table_intact(fencing)))
            restore_removed_table(fencing, now);
        else
            schedule_rule_renewal(fencing, next_renewal_delay_ns(fencing), now);
    }
    /*
     * Mark the table outdated if more interfaces have gained an IPv4 address, because each needs an
     * ARP rule. Checking only on this timer combines many such changes into one update.
     */
    fencing->is_table_up_to_date &=
        fencing->ipv4_link_count == fencing->params.state->links.ipv4_link_count;
    fencing->params.on_table_change(fencing->params.owner, now);
}

int net_self_fencing_open(struct loop *loop, const struct net_self_fencing_params *params,
                          struct net_self_fencing **ret_fencing, struct err *err)
{
    struct net_self_fencing *fencing = calloc(1, sizeof(*fencing));

    if (fencing == NULL)
        return err_set(err, ENOMEM, "out of memory for self-fencing");
    fencing->params = *params;
    fencing->loop = loop;
    fencing->retry_delay_ns = RETRY_DELAY_NS;
    loop_timer_init(&fencing->renewal_timer, "guard", handle_renewal_timer, fencing);
    const struct net_nft_params nft = {
        .family = NFPROTO_NETDEV,
        .table = NET_FENCING_NFT_TABLE,
        .rejection_log_message =
            "cannot load the self-fencing nftables rules; the VIPs are not fenced" LOG_ID(
                "the guard's rules were refused, addresses are not guarded"),
        .owner = fencing,
        .on_table_lost = handle_table_lost,
    };
    int r = net_nft_open(loop, &nft, &fencing->nft, err);
    fencing->query_socket = net_nft_query_open_socket(err);
    if (fencing->query_socket == NULL)
        r = -EIO;
    else
        fencing->may_have_table_in_kernel =
            net_nft_query_table_exists(fencing->query_socket, NFPROTO_NETDEV,
                                       NET_FENCING_NFT_TABLE) > 0;
    if (r < 0) {
        net_self_fencing_close(fencing);
        return r;
    }
    *ret_fencing = fencing;
    return 0;
}

void net_self_fencing_close(struct net_self_fencing *fencing)
{
    if (fencing == NULL)
        return;
    loop_timer_cancel(fencing->loop, &fencing->renewal_timer);
    net_nft_close(fencing->nft);
    net_netlink_close(fencing->query_socket);
    free_table_text(fencing);
    free(fencing);
}

void net_self_fencing_remove_table(struct net_self_fencing *fencing)
{
    if (fencing->may_have_table_in_kernel)
        (void)net_nft_run(fencing->nft, NET_FENCING_REMOVAL_COMMANDS, (struct monotime){0});
    free_table_text(fencing);
    loop_timer_cancel(fencing->loop, &fencing->renewal_timer);
}

bool net_self_fencing_covers_router(const struct net_self_fencing *fencing,
                                    const struct net_address_desired_state *desired_state)
{
    return fencing->table_text != NULL &&
           net_fencing_rules_can_cover_router(&fencing->params.state->links, desired_state);
}

uint64_t net_self_fencing_table_restore_count(const struct net_self_fencing *fencing)
{
    return fencing->table_restore_count;
}
