/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/netlink/nft.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/socket.h>
#include <nftables/libnftables.h>

#include "base/log.h"
#include "base/strbuf.h"
#include "vrrp/net/netlink/netlink.h"

/*
 * Size of the event socket's receive buffer. Loading a large ruleset generates one event per set
 * element.
 */
#define RECEIVE_BUFFER_BYTES (1024 * 1024)
#define LOG_INTERVAL_NS      (60 * 60 * NS_PER_S)

/*
 * The libnftables context gives up its cache after being idle this long. The cache needs 512 KiB for
 * each table of the host, including those of other programs.
 */
#define LIBNFTABLES_IDLE_TIMEOUT_NS (500 * NS_PER_MS)

#define PROCESS_NAME_BYTES 16

struct net_nft {
    struct net_nft_params params;
    struct loop *loop;
    struct nl_sock *event_socket;
    struct loop_io io;
    /*
     * Calls on_table_lost() from the event loop if net_nft_run() noticed that another program
     * removed rules.
     */
    struct loop_timer table_loss_timer;
    struct loop_timer idle_timer; /* Frees the context's cache when it is idle. */
    struct nft_ctx
        *libnftables_context; /* The libnftables context; NULL while it is freed to save memory. */
    int libnftables_fd;       /* The descriptor that the context's socket is expected to have. */
    struct nl_sock *owner_socket; /* A duplicate of that descriptor; NULL until it is needed. */
    bool is_replacing_table;      /* Set while this process is replacing the whole table. */
    /*
     * Part of the table was removed, but the end-of-transaction event, which names the responsible
     * program, has not been read yet.
     */
    bool has_unattributed_removal;
    bool is_table_lost;   /* Another program removed part of the table. */
    bool has_lost_events; /* Netlink events were lost. */
    char process_name[PROCESS_NAME_BYTES];
    struct log_limit failure_log_limit;
    bool has_logged_rejection; /* A rejection has already been logged. */
};

/*
 * Event numbers of `nft destroy`, from linux/netfilter/nf_tables.h of Linux 6.3; older headers lack
 * them. The command removes tables, chains, rules and sets like `nft delete`.
 */
#define NFT_EVENT_DESTROY_TABLE 26U
#define NFT_EVENT_DESTROY_SET   29U

/*
 * Records a delete event if it concerns this table. The table's name is the first attribute of
 * every kind of delete event.
 */
static void handle_delete_event(struct net_nft *nft, struct nlmsghdr *message)
{
    const struct nfgenmsg *header = nlmsg_data(message);
    struct nlattr *attributes[NFTA_TABLE_NAME + 1];

    if (nlmsg_parse(message, sizeof(*header), attributes, NFTA_TABLE_NAME, NULL) == 0 &&
        attributes[NFTA_TABLE_NAME] != NULL && header->nfgen_family == nft->params.family &&
        nla_strcmp(attributes[NFTA_TABLE_NAME], nft->params.table) == 0)
        nft->has_unattributed_removal = true;
}

/*
 * Attributes pending removals to this process or another program, by the process name in the
 * end-of-transaction event. The event's PID is unusable because it belongs to the outermost PID
 * namespace.
 */
static void handle_transaction_end(struct net_nft *nft, struct nlmsghdr *message)
{
    struct nlattr *attributes[NFTA_GEN_PROC_NAME + 1];
    const bool is_own_transaction =
        nlmsg_parse(message, sizeof(struct nfgenmsg), attributes, NFTA_GEN_PROC_NAME, NULL) == 0 &&
        attributes[NFTA_GEN_PROC_NAME] != NULL &&
        nla_strcmp(attributes[NFTA_GEN_PROC_NAME], nft->process_name) == 0;

    if (!is_own_transaction)
        nft->is_table_lost |= nft->has_unattributed_removal;
    else if (nft->is_replacing_table)
        nft->is_table_lost = false;
    nft->has_unattributed_removal = false;
}

static void handle_event(void *owner, struct nlmsghdr *message)
{
    const unsigned kind = message->nlmsg_type & 0xffU;

    if (kind == NFT_MSG_NEWGEN)
        handle_transaction_end(owner, message);
    if (kind == NFT_MSG_DELTABLE || kind == NFT_MSG_DELCHAIN || kind == NFT_MSG_DELRULE ||
        kind == NFT_MSG_DELSET ||
        (kind >= NFT_EVENT_DESTROY_TABLE && kind <= NFT_EVENT_DESTROY_SET))
        handle_delete_event(owner, message);
}

/*
 * Reads the queued nftables events and returns true if any were lost. A delete event outside a
 * transaction also marks the table as lost, because that is how rules disappear with their
 * interface.
 */
static bool read_events(struct net_nft *nft)
{
    bool has_lost_events = false;
    int count;

    do {
        count = net_netlink_receive(nft->event_socket, handle_event, nft);
        has_lost_events |= count == -ENOBUFS;
    } while (count >= 0 || count == -ENOBUFS || count == -EINTR);
    nft->is_table_lost |= nft->has_unattributed_removal;
    nft->has_unattributed_removal = false;
    return has_lost_events;
}

static int find_lowest_free_fd(int open_fd)
{
    const int fd = fcntl(open_fd, F_DUPFD_CLOEXEC, 0);

    if (fd >= 0)
        close(fd);
    return fd;
}

static int open_libnftables_context(struct net_nft *nft)
{
    if (nft->libnftables_context == NULL) {
        /* libnftables does not export its socket, which is the only descriptor that it keeps. */
        nft->libnftables_fd = find_lowest_free_fd(nft->io.fd);
        nft->libnftables_context = nft_ctx_new(NFT_CTX_DEFAULT);
        if (fcntl(nft->libnftables_fd, F_GETFD) < 0)
            nft->libnftables_fd = -1;
    }
    if (nft->libnftables_context == NULL)
        return -ENOMEM;
    (void)nft_ctx_buffer_output(nft->libnftables_context);
    (void)nft_ctx_buffer_error(nft->libnftables_context);
    return 0;
}

/*
 * Logs the caller's message with the first line of nft's error. It is logged only once, because a
 * kernel that lacks a feature rejects every retry.
 */
static void log_rejection(struct net_nft *nft, struct monotime now)
{
    const char *error_text = nft_ctx_get_error_buffer(nft->libnftables_context);
    char first_line[120], quoted_line[240];
    uint64_t suppressed_count;

    strbuf_format_message(first_line, sizeof(first_line), "%.*s", (int)strcspn(error_text, "\n"),
                          error_text);
    if (nft->has_logged_rejection ||
        !log_limit_allows(&nft->failure_log_limit, LOG_INTERVAL_NS, now, &suppressed_count))
        return;
    nft->has_logged_rejection = true;
    log_err(nft->params.rejection_log_message, "reason=\"%s\" suppressed=%llu",
            log_quote(first_line, quoted_line, sizeof(quoted_line)),
            (unsigned long long)suppressed_count);
}

/*
 * Reads the events of the transaction that this process just ran. If events were lost, any
 * deletions are assumed to be our own. Otherwise a large transaction whose final event was lost
 * would look like a deletion by another program, and the table would be reinstalled forever.
 */
static void read_own_transaction_events(struct net_nft *nft)
{
    const bool was_table_lost = nft->is_table_lost;

    if (read_events(nft))
        nft->is_table_lost = was_table_lost;
}

int net_nft_run(struct net_nft *nft, const char *commands, struct monotime now)
{
    int r = open_libnftables_context(nft);

    nft->has_lost_events |= read_events(nft);
    if (r == 0 && nft_run_cmd_from_buffer(nft->libnftables_context, commands) != 0) {
        log_rejection(nft, now);
        r = -EIO;
    }
    read_own_transaction_events(nft);
    (void)loop_timer_set(nft->loop, &nft->idle_timer,
                         monotime_add(now, LIBNFTABLES_IDLE_TIMEOUT_NS));
    if (nft->is_table_lost || nft->has_lost_events)
        /* If the timer cannot be set (-ENOMEM), the removal is reported with the next event. */
        (void)loop_timer_set(nft->loop, &nft->table_loss_timer, now);
    return r;
}

int net_nft_run_and_free(struct net_nft *nft, char *commands, struct monotime now)
{
    const int r = commands == NULL ? -ENOMEM : net_nft_run(nft, commands, now);

    free(commands);
    return r;
}

int net_nft_run_optional(struct net_nft *nft, char *commands, struct monotime now)
{
    const bool had_logged_rejection = nft->has_logged_rejection;

    nft->has_logged_rejection = true;
    const int r = net_nft_run_and_free(nft, commands, now);
    nft->has_logged_rejection = had_logged_rejection;
    return r;
}

int net_nft_replace_table(struct net_nft *nft, char *commands, struct monotime now)
{
    nft->is_replacing_table = true;
    const int r = net_nft_run_and_free(nft, commands, now);
    nft->is_replacing_table = false;
    return r;
}

static bool run_in_new_context(const char *commands, bool is_dry_run)
{
    /* libnftables exits the process if it cannot open such a socket. */
    const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);

    if (fd < 0)
        return false;
    close(fd);
    struct nft_ctx *context = nft_ctx_new(NFT_CTX_DEFAULT);
    if (context == NULL)
        return false;
    nft_ctx_set_dry_run(context, is_dry_run);
    (void)nft_ctx_buffer_error(context);
    const bool is_accepted = nft_run_cmd_from_buffer(context, commands) == 0;
    nft_ctx_free(context);
    return is_accepted;
}

bool net_nft_would_accept(const char *commands)
{
    return run_in_new_context(commands, true);
}

bool net_nft_run_once(const char *commands)
{
    return run_in_new_context(commands, false);
}

struct nl_sock *net_nft_get_owner_socket(struct net_nft *nft)
{
    if (nft->owner_socket == NULL && nft->libnftables_context != NULL)
        nft->owner_socket = net_netlink_duplicate(nft->libnftables_fd, NETLINK_NETFILTER);
    return nft->owner_socket;
}

void net_nft_rearm_rejection_logging(struct net_nft *nft)
{
    nft->has_logged_rejection = false;
}

const char *net_nft_get_output(const struct net_nft *nft)
{
    return nft->libnftables_context != NULL ? nft_ctx_get_output_buffer(nft->libnftables_context)
                                            : "";
}

bool net_nft_check_and_clear_table_loss(struct net_nft *nft, bool *ret_removal_seen)
{
    const bool may_have_lost_table = nft->is_table_lost || nft->has_lost_events;

    *ret_removal_seen = nft->is_table_lost;
    nft->is_table_lost = nft->has_lost_events = false;
    return may_have_lost_table;
}

static void report_table_loss(struct loop_timer *timer, struct monotime now)
{
    struct net_nft *nft = timer->owner;

    if ((nft->is_table_lost || nft->has_lost_events) && nft->params.on_table_lost != NULL)
        nft->params.on_table_lost(nft->params.owner, now);
}

static void free_libnftables_context(struct net_nft *nft)
{
    net_netlink_close(nft->owner_socket);
    nft->owner_socket = NULL;
    if (nft->libnftables_context != NULL)
        nft_ctx_free(nft->libnftables_context);
    nft->libnftables_context = NULL;
}

/*
 * libnftables has no function for this, but it frees the cache whenever a command fails. A syntax
 * error never reaches the kernel.
 */
static void free_libnftables_cache(struct net_nft *nft)
{
    if (nft->libnftables_context == NULL)
        return;
    (void)nft_run_cmd_from_buffer(nft->libnftables_context, "}");
    (void)nft_ctx_get_error_buffer(nft->libnftables_context); /* Discards the message. */
}

static void handle_idle_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_nft *nft = timer->owner;

    (void)now;
    /* The kernel deletes a table with `flags owner` when the context's socket closes. */
    if (nft->params.has_owner_flag)
        free_libnftables_cache(nft);
    else
        free_libnftables_context(nft);
    (void)malloc_trim(0);
}

static void handle_readable(struct loop_io *io, unsigned events, struct monotime now)
{
    struct net_nft *nft = io->owner;

    (void)events;
    nft->has_lost_events |= read_events(nft);
    report_table_loss(&nft->table_loss_timer, now);
}

static int subscribe_to_events(struct net_nft *nft, struct err *err)
{
    nft->event_socket = net_netlink_open(NETLINK_NETFILTER, RECEIVE_BUFFER_BYTES, err);
    if (nft->event_socket == NULL)
        return -EIO;
    if (nl_socket_add_memberships(nft->event_socket, NFNLGRP_NFTABLES, 0) < 0)
        return err_set(err, EIO, "cannot subscribe to nftables events");
    nft->io = (struct loop_io){
        .name = "nftables events",
        .fd = nl_socket_get_fd(nft->event_socket),
        .handler = handle_readable,
        .owner = nft,
    };
    const int r = loop_io_start(nft->loop, &nft->io, LOOP_READ);
    if (r < 0)
        return err_set(err, -r, "cannot monitor nftables events");
    return 0;
}

int net_nft_open(struct loop *loop, const struct net_nft_params *params, struct net_nft **ret_nft,
                 struct err *err)
{
    struct net_nft *nft = calloc(1, sizeof(*nft));

    if (nft == NULL)
        return err_set(err, ENOMEM, "out of memory for nftables");
    nft->params = *params;
    nft->loop = loop;
    loop_timer_init(&nft->table_loss_timer, "nftables loss", report_table_loss, nft);
    loop_timer_init(&nft->idle_timer, "nftables rest", handle_idle_timer, nft);
    (void)prctl(PR_GET_NAME, nft->process_name); /* Fails only for a bad pointer. */
    const int r = subscribe_to_events(nft, err);
    if (r < 0) {
        net_nft_close(nft);
        return r;
    }
    *ret_nft = nft;
    return 0;
}

int net_nft_ensure_open(struct loop *loop, const struct net_nft_params *params,
                        struct net_nft **nft)
{
    struct err err;
    const int r = *nft != NULL ? 0 : net_nft_open(loop, params, nft, &err);

    if (r < 0)
        log_err(params->open_failure_log_message, "reason=\"%s\"", err.text);
    return r;
}

void net_nft_close(struct net_nft *nft)
{
    if (nft == NULL)
        return;
    loop_timer_cancel(nft->loop, &nft->table_loss_timer);
    loop_timer_cancel(nft->loop, &nft->idle_timer);
    loop_io_stop(nft->loop, &nft->io);
    net_netlink_close(nft->event_socket);
    free_libnftables_context(nft);
    free(nft);
}
