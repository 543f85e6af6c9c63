/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/access_watch.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/net/node_proxy.h"
#include "base/os/privileges.h"
#include "supervisord/console/health/access.h"
#include "supervisord/world/access.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/service.h"

#define DATAGRAMS_PER_CALLBACK 16
#define NO_UID                 ((uid_t)-1)

static uid_t find_uid(const char *user)
{
    struct err ignored_err;
    uid_t uid;
    gid_t ignored_gid;

    return privileges_lookup_user(user, &uid, &ignored_gid, &ignored_err) == 0 ? uid : NO_UID;
}

void access_watch_apply_settings(struct core *core)
{
    core->access.proxy_uid = find_uid(NODE_PROXY_USER);
    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];

        registry->access.registry_uid = find_uid(registry->settings.user);
    }
}

/* Returns NULL if the sender is not what it claims to be. */
static struct world_registry *find_registry(const struct core *core,
                                            const struct access_record_reader *reader, uid_t uid)
{
    const struct world *world = &core->world;

    if (reader->source == ACCESS_SOURCE_PROXY)
        return uid == core->access.proxy_uid && world->registry_count > 0 ? world->registries[0]
                                                                          : NULL;
    struct world_registry *registry = world_find_registry(world, reader->registry_name);
    return registry && uid == registry->access.registry_uid ? registry : NULL;
}

static void handle_datagram(struct core *core, char *datagram, uid_t uid, struct monotime now)
{
    struct access_record_reader reader;
    struct access_record record;

    if (!access_record_start_reading(datagram, &reader))
        return;
    struct world_registry *registry = find_registry(core, &reader, uid);
    if (!registry)
        return;
    if (reader.source == ACCESS_SOURCE_REGISTRY)
        registry->access.reported_at = now;
    while (access_record_read(&reader, &record))
        access_ledger_add(&registry->access.ledger, record, now);
}

/* The control buffer has no room for descriptors, so the kernel closes any that a sender attaches. */
static int receive_datagram(int fd, char datagram[ACCESS_RECORD_DATAGRAM_BYTES_MAX + 1],
                            struct ucred *ret_sender)
{
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(struct ucred))];
    } control;
    struct iovec data = {datagram, ACCESS_RECORD_DATAGRAM_BYTES_MAX};
    struct msghdr message = {.msg_iov = &data,
                             .msg_iovlen = 1,
                             .msg_control = control.bytes,
                             .msg_controllen = sizeof(control.bytes)};
    const ssize_t length = recvmsg(fd, &message, MSG_CMSG_CLOEXEC);

    if (length < 0)
        return -errno;
    const struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    if (!header || header->cmsg_type != SCM_CREDENTIALS)
        return -EPROTO;
    memcpy(ret_sender, CMSG_DATA(header), sizeof(*ret_sender));
    datagram[length] = '\0';
    return 0;
}

static void handle_readable(struct loop_io *io, unsigned events, struct monotime now)
{
    char datagram[ACCESS_RECORD_DATAGRAM_BYTES_MAX + 1];
    struct ucred sender = {.uid = NO_UID};

    (void)events;
    for (int i = 0; i < DATAGRAMS_PER_CALLBACK && receive_datagram(io->fd, datagram, &sender) == 0;
         i++)
        handle_datagram(io->owner, datagram, sender.uid, now);
}

/* reghad has its control socket by now, so no other reghad uses the file that this replaces. */
static int open_socket(struct core *core)
{
    const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = ACCESS_RECORD_SOCKET};
    const int on = 1;
    CLEANUP(cleanup_close) int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    (void)unlink(ACCESS_RECORD_SOCKET);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_PASSCRED, &on, sizeof(on)) < 0 ||
        bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0 ||
        chmod(ACCESS_RECORD_SOCKET, 0666) < 0)
        return -errno;
    core->access.io = (struct loop_io){"access records", fd, handle_readable, .owner = core};
    const int r = loop_io_start(core->loop, &core->access.io, LOOP_READ);
    if (r == 0)
        (void)cleanup_take_fd(&fd);
    return r;
}

/* Health names these faults itself, and their errors must not outlast them or add up. */
static bool is_disrupted(const struct world *world, const struct world_registry *registry,
                         struct monotime now)
{
    const struct world_service service = world_service_evaluate(world, registry, now);

    return service.pushes == WORLD_SERVICE_FAILS || world->breakers.has_recent_peer_failure ||
           !world_readiness_has_passed_probe(world, registry);
}

static void update_registry(const struct world *world, struct world_registry *registry,
                            struct monotime now)
{
    struct world_access *access = &registry->access;
    const bool was_disrupted = access->is_disrupted;

    access->is_disrupted = is_disrupted(world, registry, now);
    if ((was_disrupted && !access->is_disrupted) || access->registry_pid != registry->status.pid)
        access_ledger_end_streaks(&access->ledger);
    access->registry_pid = registry->status.pid;
    world_access_update_summary(registry, now);
}

void access_watch_poll(struct core *core, struct monotime now)
{
    const int r = core->access.io.watch ? 0 : open_socket(core);

    if (r < 0)
        log_limited(LOG_LEVEL_WARNING, &core->access.log_limit, 60 * NS_PER_MINUTE, now,
                    "cannot count the requests of clients", "path=%s error=\"%s\"",
                    ACCESS_RECORD_SOCKET, strerror(-r));
    for (size_t i = 0; i < core->world.registry_count; i++)
        update_registry(&core->world, core->world.registries[i], now);
    health_access_summarize(&core->world, now, &core->access.note);
}

void access_watch_stop(struct core *core)
{
    if (!core->access.io.watch)
        return;
    loop_io_close(core->loop, &core->access.io);
    (void)unlink(ACCESS_RECORD_SOCKET);
}
