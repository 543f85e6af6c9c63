/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/inert.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/file.h"
#include "base/net/tcp_sockets.h"
#include "registry-launcher/port/listen.h"
#include "registry-launcher/spawn/allowlist.h"

/* Longer than the pauses of a program that limits another's CPU time with SIGSTOP. */
#define OBSERVATION_NS   (500 * NS_PER_MS)
#define CHECK_TIMEOUT_NS (5 * NS_PER_S)
#define STAT_FILE_BYTES  1024

struct backlog_search {
    uint16_t port;
    struct tcp_socket_set own_sockets;
    bool has_backlog;
};

static void inspect_listener(void *owner, const struct tcp_socket *socket)
{
    struct backlog_search *search = owner;

    search->has_backlog |= socket->local_port == search->port && socket->queue_length > 0 &&
                           tcp_sockets_set_contains(&search->own_sockets, socket->inode);
}

static bool has_unaccepted_connections(pid_t pid, uint16_t port)
{
    struct backlog_search search = {.port = port};

    if (tcp_sockets_read_set(pid, &search.own_sockets) < 0)
        return false;
    (void)tcp_sockets_for_each(TCP_SOCKETS_LISTENING, inspect_listener, &search);
    tcp_sockets_free_set(&search.own_sockets);
    return search.has_backlog;
}

/* The state follows the name, which may contain anything. S is asleep, T and t stopped; proc(5). */
static bool is_thread_at_rest(const char *stat_path)
{
    char text[STAT_FILE_BYTES], state;

    if (file_read_start(stat_path, text, sizeof(text)) <= 0)
        return false;
    const char *name_end = strrchr(text, ')');
    return name_end && sscanf(name_end + 1, " %c", &state) == 1 && strchr("STt", state);
}

static bool are_all_threads_at_rest(pid_t pid)
{
    char pattern[64];
    glob_t paths = {.gl_pathc = 0};

    snprintf(pattern, sizeof(pattern), "/proc/%d/task/*/stat", (int)pid);
    bool is_at_rest = glob(pattern, GLOB_NOSORT, NULL, &paths) == 0;
    for (size_t i = 0; i < paths.gl_pathc && is_at_rest; i++)
        is_at_rest = is_thread_at_rest(paths.gl_pathv[i]);
    globfree(&paths);
    return is_at_rest;
}

static bool is_inert(pid_t pid, uint16_t port)
{
    struct timespec cpu_before, cpu_after;
    clockid_t cpu_clock;

    if (clock_getcpuclockid(pid, &cpu_clock) != 0 || clock_gettime(cpu_clock, &cpu_before) < 0 ||
        !has_unaccepted_connections(pid, port))
        return false;
    /* A thread that the connections have woken is either still waiting, or has used CPU time. */
    return nanosleep(&(struct timespec){.tv_nsec = OBSERVATION_NS}, NULL) == 0 &&
           are_all_threads_at_rest(pid) && clock_gettime(cpu_clock, &cpu_after) == 0 &&
           cpu_after.tv_sec == cpu_before.tv_sec && cpu_after.tv_nsec == cpu_before.tv_nsec;
}

static void check_in_child(const void *argument, int socket)
{
    const struct registry_inert_check *check = argument;
    const uint8_t reply = is_inert(check->pid, check->port);

    registry_helper_process_send_reply(socket, &reply, sizeof(reply), -1);
}

static void handle_reply(void *owner, struct registry_helper_process_reply *reply,
                         struct monotime now)
{
    const struct registry_inert_check *check = owner;

    if (reply->error_message == NULL && reply->length_bytes == 1 && *(const uint8_t *)reply->bytes)
        check->on_inert(check->owner, check->pid, now);
}

void registry_inert_check_init(struct registry_inert_check *check, struct loop *loop, void *owner)
{
    *check = (struct registry_inert_check){.owner = owner};
    registry_helper_process_init(&check->helper, loop, "registry-inert", check);
    check->helper.on_done = handle_reply;
}

void registry_inert_check_start(struct registry_inert_check *check,
                                const struct registry_launcher_context *context,
                                const struct registry_params *params, pid_t pid,
                                struct monotime now)
{
    struct registry_listen_address address;
    struct registry_allowlist_entry entry;
    const struct registry_helper_process_job job = {entry.user, check_in_child, check, NULL};
    struct err ignored_err;

    if (pid == 0 || registry_helper_process_is_busy(&check->helper) ||
        !registry_listen_parse(params->listen_address, &address) ||
        registry_allowlist_lookup(context->allowlist_path, params->name, NULL, &entry,
                                  &ignored_err) < 0)
        return;
    check->pid = pid;
    check->port = address.port;
    (void)registry_helper_process_start(&check->helper, &job, CHECK_TIMEOUT_NS, now, &ignored_err);
}
