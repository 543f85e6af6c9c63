/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/spawn/helper_process.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "registry-launcher/spawn/child.h"

/* Message types, sent as the first byte of the helper's message. */
#define MESSAGE_KIND_REPLY 'A'
/* The helper process failed; the rest of its message is the error text. */
#define MESSAGE_KIND_FAILURE 'F'

#define DEADLINE_EXTENSIONS_MAX 60

struct message {
    char kind;
    char bytes[REGISTRY_HELPER_PROCESS_REPLY_BYTES];
};

union cmsg_buffer {
    char bytes[CMSG_SPACE(sizeof(int))];
    struct cmsghdr align;
};

struct child_args {
    const struct registry_helper_process_job *job;
    int socket;
};

static void send_message(int socket, char kind, const void *bytes, size_t length_bytes, int fd)
{
    union cmsg_buffer cmsg_buffer = {.bytes = {0}};
    struct iovec iov[] = {{&kind, 1}, {.iov_len = length_bytes}};
    struct msghdr message = {.msg_iov = iov, .msg_iovlen = 2};

    /* Casts away const; sendmsg() does not modify the buffer. */
    memcpy(&iov[1].iov_base, &bytes, sizeof(bytes));
    if (fd >= 0) {
        message.msg_control = cmsg_buffer.bytes;
        message.msg_controllen = sizeof(cmsg_buffer.bytes);
        struct cmsghdr *header = CMSG_FIRSTHDR(&message);
        header->cmsg_level = SOL_SOCKET;
        header->cmsg_type = SCM_RIGHTS;
        header->cmsg_len = CMSG_LEN(sizeof(fd));
        memcpy(CMSG_DATA(header), &fd, sizeof(fd));
    }
    /* Fails only if the launcher has timed out or exited. */
    (void)sendmsg(socket, &message, MSG_NOSIGNAL);
}

void registry_helper_process_send_reply(int socket, const void *bytes, size_t length_bytes, int fd)
{
    send_message(socket, MESSAGE_KIND_REPLY, bytes, length_bytes, fd);
}

/* Runs in the child. */
static int child_main(void *argument)
{
    const struct child_args *child_args = argument;
    struct err err;

    const int r = registry_child_reset_inherited_state(&err);
    if (r == 0 && child_args->job->before_user_switch != NULL)
        child_args->job->before_user_switch(child_args->job->argument);
    if (r < 0 || registry_child_switch_user(child_args->job->user, &err) < 0) {
        send_message(child_args->socket, MESSAGE_KIND_FAILURE, err.text, strlen(err.text), -1);
        return 1;
    }
    child_args->job->run(child_args->job->argument, child_args->socket);
    return 0;
}

static void reply(struct registry_helper_process *helper,
                  struct registry_helper_process_reply *result, struct monotime now)
{
    loop_io_close(helper->loop, &helper->reply_io);
    loop_timer_cancel(helper->loop, &helper->timeout_timer);
    helper->is_result_delivered = true;
    helper->on_done(helper->owner, result, now);
    cleanup_close(&result->fd);
}

static void deliver_failure(struct registry_helper_process *helper, const char *error_message,
                            struct monotime now)
{
    struct registry_helper_process_reply result = {.error_message = error_message, .fd = -1};

    reply(helper, &result, now);
}

static int extract_received_fd(struct msghdr *message)
{
    const struct cmsghdr *header = CMSG_FIRSTHDR(message);
    int fd;

    if (header == NULL || header->cmsg_level != SOL_SOCKET || header->cmsg_type != SCM_RIGHTS ||
        header->cmsg_len != CMSG_LEN(sizeof(fd)))
        return -1;
    memcpy(&fd, CMSG_DATA(header), sizeof(fd));
    return fd;
}

static void handle_child_reply(struct loop_io *io, unsigned events, struct monotime now)
{
    struct registry_helper_process *helper = io->owner;
    struct message message;
    union cmsg_buffer cmsg_buffer;
    /* Receive one byte less than the buffer holds, to leave space for a terminating NUL. */
    struct iovec iov = {&message, sizeof(message) - 1};
    struct msghdr header = {.msg_iov = &iov,
                            .msg_iovlen = 1,
                            .msg_control = cmsg_buffer.bytes,
                            /* Accept at most one descriptor. */
                            .msg_controllen = CMSG_LEN(sizeof(int))};

    (void)events;
    const ssize_t length = recvmsg(io->fd, &header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (length < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (length < 1) {
        deliver_failure(helper, "the helper process died", now);
        return;
    }
    message.bytes[length - 1] = '\0';
    struct registry_helper_process_reply result = {
        .error_message = message.kind == MESSAGE_KIND_REPLY ? NULL : message.bytes,
        .bytes = message.bytes,
        .length_bytes = (size_t)length - 1,
        .fd = extract_received_fd(&header),
    };
    reply(helper, &result, now);
}

static void handle_child_exit(struct loop_io *io, unsigned events, struct monotime now)
{
    struct registry_helper_process *helper = io->owner;
    struct registry_process_exit_status exit_info;

    (void)events;
    /* The child may have replied just before it exited, so read the reply first. */
    if (!helper->is_result_delivered)
        handle_child_reply(&helper->reply_io, LOOP_READ, now);
    /* Reaping closes the pidfd, so remove it from the loop first. */
    loop_io_stop(helper->loop, io);
    if (registry_process_reap(&helper->process, &exit_info) == -EAGAIN) {
        (void)loop_io_start(helper->loop, io, LOOP_READ);
        return;
    }
    registry_process_detach(&helper->process);
    io->fd = -1;
    if (helper->on_child_reaped != NULL)
        helper->on_child_reaped(helper->owner, now);
}

static bool extend_deadline(struct registry_helper_process *helper, struct monotime now)
{
    if (!registry_helper_process_is_busy(helper) ||
        helper->extension_count == DEADLINE_EXTENSIONS_MAX ||
        !process_is_making_progress(helper->process.pid, &helper->cpu_time_ns))
        return false;
    helper->extension_count++;
    return loop_timer_set(helper->loop, &helper->timeout_timer,
                          monotime_add(now, helper->timeout_ns)) == 0;
}

static void handle_timeout(struct loop_timer *timer, struct monotime now)
{
    struct registry_helper_process *helper = timer->owner;

    if (extend_deadline(helper, now))
        return;
    registry_process_signal_group(&helper->process, SIGKILL);
    (void)registry_process_signal(&helper->process, SIGKILL);
    deliver_failure(helper, "the helper process timed out", now);
}

void registry_helper_process_init(struct registry_helper_process *helper, struct loop *loop,
                                  const char *name, void *owner)
{
    *helper = (struct registry_helper_process){
        .loop = loop,
        .name = name,
        .owner = owner,
        .is_result_delivered = true,
        .process = REGISTRY_PROCESS_NONE,
        .reply_io = {.name = name, .fd = -1, .handler = handle_child_reply, .owner = helper},
        .exit_io = {.name = name, .fd = -1, .handler = handle_child_exit, .owner = helper},
    };
    loop_timer_init(&helper->timeout_timer, name, handle_timeout, helper);
}

bool registry_helper_process_is_busy(const struct registry_helper_process *helper)
{
    return helper->process.pid != 0;
}

int registry_helper_process_start(struct registry_helper_process *helper,
                                  const struct registry_helper_process_job *job, int64_t timeout_ns,
                                  struct monotime now, struct err *err)
{
    int sockets[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) < 0)
        return err_set_from_errno(err, "cannot create a socket pair");
    CLEANUP(cleanup_close)
    int parent_socket = sockets[0];
    CLEANUP(cleanup_close)
    int child_socket = sockets[1];
    struct child_args child_args = {job, child_socket};

    int r = registry_process_start(child_main, &child_args, KEPT_FDS(child_socket),
                                   &helper->process, err);
    if (r < 0)
        return r;
    helper->is_result_delivered = false;
    helper->timeout_ns = timeout_ns;
    helper->extension_count = 0;
    helper->cpu_time_ns = 0;
    helper->reply_io.fd = cleanup_take_fd(&parent_socket);
    helper->exit_io.fd = helper->process.pidfd;
    r = loop_io_start(helper->loop, &helper->reply_io, LOOP_READ);
    if (r == 0)
        r = loop_io_start(helper->loop, &helper->exit_io, LOOP_READ);
    if (r == 0)
        r = loop_timer_set(helper->loop, &helper->timeout_timer, monotime_add(now, timeout_ns));
    if (r < 0) {
        registry_helper_process_cancel(helper);
        loop_io_stop(helper->loop, &helper->exit_io);
        registry_process_kill_child(&helper->process);
        return err_set(err, -r, "cannot monitor the helper process");
    }
    return 0;
}

void registry_helper_process_cancel(struct registry_helper_process *helper)
{
    if (helper->process.pid == 0)
        return;
    (void)registry_process_signal(&helper->process, SIGKILL);
    loop_timer_cancel(helper->loop, &helper->timeout_timer);
    loop_io_close(helper->loop, &helper->reply_io);
    helper->is_result_delivered = true;
    /* Keep watching the pidfd, because the killed child must still be reaped. */
}

void registry_helper_process_fini(struct registry_helper_process *helper)
{
    registry_helper_process_cancel(helper);
    loop_io_stop(helper->loop, &helper->exit_io);
    registry_process_detach(&helper->process);
}
