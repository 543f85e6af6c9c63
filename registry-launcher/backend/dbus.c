/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/backend/dbus.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>
#include <systemd/sd-login.h>

#include "base/strbuf.h"

#define SYSTEMD_BUS_NAME      "org.freedesktop.systemd1"
#define MANAGER_PATH          "/org/freedesktop/systemd1"
#define MANAGER_INTERFACE     SYSTEMD_BUS_NAME ".Manager"
#define UNIT_INTERFACE        SYSTEMD_BUS_NAME ".Unit"
#define SERVICE_INTERFACE     SYSTEMD_BUS_NAME ".Service"
#define JOB_INTERFACE         SYSTEMD_BUS_NAME ".Job"
#define PROPERTIES_INTERFACE  "org.freedesktop.DBus.Properties"
#define RECONNECT_INTERVAL_NS (1 * NS_PER_S)
#define ERROR_TEXT_BYTES      192
#define PERMISSION_DENIED_MESSAGE                                                                  \
    "regha-launcher is not authorized to start units: install polkitd or polkit, then run systemctl reload dbus"

/*
 * Name of a dummy unit instance, used to test whether the launcher may manage units. It is longer
 * than any valid registry name, so calls on it affect no registry.
 */
#define PERMISSION_TEST_UNIT_INSTANCE "nobody-whom-regha-launcher-asks-about-to-learn-what-it-may"
static_assert(sizeof(PERMISSION_TEST_UNIT_INSTANCE) > REGISTRY_NAME_BYTES,
              "a registry may have this name");

/* Indices of registry_dbus_watch.bus_slots. */
enum slot {
    BUS_SLOT_SIGNAL_MATCH,
    BUS_SLOT_START_STOP_CALL,
    BUS_SLOT_PROPERTIES_CALL,
};

struct registry_dbus {
    struct loop *loop;
    sd_bus *bus; /* NULL while disconnected. */
    struct loop_io io;
    struct loop_timer timer;
    struct registry_dbus_watch *watches;
    /* Systemd or polkit denies the launcher permission to start units. */
    bool is_permission_denied;
    /* User data for on_reply(), the callback of registry_dbus_query_launcher_restart(). */
    void *restart_query_owner;
    void (*on_reply)(void *owner, bool is_unit_restarting, struct monotime now);
};

static void process_bus_messages(struct registry_dbus *bus, struct monotime now);

static void set_timer(struct registry_dbus *bus, struct monotime deadline)
{
    (void)loop_timer_set(bus->loop, &bus->timer, deadline);
}

static void disconnect(struct registry_dbus *bus, struct monotime now)
{
    for (struct registry_dbus_watch *watch = bus->watches; watch != NULL; watch = watch->next)
        for (size_t i = 0; i < 3; i++)
            watch->bus_slots[i] = sd_bus_slot_unref(watch->bus_slots[i]);
    loop_io_stop(bus->loop, &bus->io);
    bus->bus = sd_bus_close_unref(bus->bus);
    set_timer(bus, monotime_add(now, RECONNECT_INTERVAL_NS));
}

/* Waits for the I/O events that sd-bus currently needs and for its next timeout. */
static void update_bus_io_and_timer(struct registry_dbus *bus, struct monotime now)
{
    uint64_t deadline_us = UINT64_MAX;
    const int events = sd_bus_get_events(bus->bus);
    const unsigned loop_events = (events > 0 && (events & POLLIN) ? (unsigned)LOOP_READ : 0) |
                                 (events > 0 && (events & POLLOUT) ? (unsigned)LOOP_WRITE : 0);

    if (events < 0 || loop_io_start(bus->loop, &bus->io, loop_events) < 0) {
        disconnect(bus, now);
        return;
    }
    /* sd-bus also uses CLOCK_MONOTONIC. */
    if (sd_bus_get_timeout(bus->bus, &deadline_us) >= 0 && deadline_us < INT64_MAX / 1000)
        set_timer(bus, (struct monotime){(int64_t)deadline_us * 1000});
    else
        loop_timer_cancel(bus->loop, &bus->timer);
}

/* Makes the next loop iteration process the D-Bus connection, which sends the queued calls. */
static void schedule_bus_processing(struct registry_dbus *bus)
{
    set_timer(bus, (struct monotime){0});
}

/*
 * Stores the sd-bus slot of a new asynchronous call. Releasing the previous slot cancels the
 * previous call's callback.
 */
static void store_bus_slot(struct registry_dbus_watch *watch, enum slot slot_index,
                           sd_bus_slot *slot)
{
    (void)sd_bus_slot_unref(watch->bus_slots[slot_index]);
    watch->bus_slots[slot_index] = slot;
    schedule_bus_processing(watch->bus);
}

static void copy_text(char *destination, size_t size_bytes, const char *source)
{
    snprintf(destination, size_bytes, "%s", source);
}

static int read_string_variant(sd_bus_message *message, char *destination, size_t size_bytes)
{
    const char *text;
    const int r = sd_bus_message_read(message, "v", "s", &text);

    if (r >= 0)
        copy_text(destination, size_bytes, text);
    return r;
}

static int read_property(sd_bus_message *message, const char *name,
                         struct registry_dbus_unit_properties *unit)
{
    const char *path;
    uint32_t job;
    int r;

    if (strcmp(name, "ActiveState") == 0)
        return read_string_variant(message, unit->active_state, sizeof(unit->active_state));
    if (strcmp(name, "Result") == 0)
        return read_string_variant(message, unit->result, sizeof(unit->result));
    if (strcmp(name, "MainPID") == 0)
        return sd_bus_message_read(message, "v", "u", &unit->main_pid);
    if (strcmp(name, "ExecMainCode") == 0)
        return sd_bus_message_read(message, "v", "i", &unit->exec_main_code);
    if (strcmp(name, "ExecMainStatus") == 0)
        return sd_bus_message_read(message, "v", "i", &unit->exec_main_status);
    if (strcmp(name, "Job") != 0)
        return sd_bus_message_skip(message, "v");
    r = sd_bus_message_read(message, "v", "(uo)", &job, &path);
    if (r >= 0)
        unit->has_pending_job = job != 0;
    return r;
}

/* Parses the a{sv} properties of a unit or service. */
static int read_properties(sd_bus_message *message, struct registry_dbus_unit_properties *unit)
{
    const char *name;
    int r = sd_bus_message_enter_container(message, 'a', "{sv}");

    while (r >= 0 && (r = sd_bus_message_enter_container(message, 'e', "sv")) > 0) {
        r = sd_bus_message_read(message, "s", &name);
        if (r >= 0)
            r = read_property(message, name, unit);
        if (r >= 0)
            r = sd_bus_message_exit_container(message);
    }
    return r < 0 ? r : sd_bus_message_exit_container(message);
}

static int handle_signal(sd_bus_message *message, void *owner, sd_bus_error *error)
{
    struct registry_dbus_watch *watch = owner;
    const char *interface;

    (void)error;
    if (sd_bus_message_read(message, "s", &interface) < 0 ||
        read_properties(message, &watch->properties) < 0)
        return 0;
    /*
     * Notify only on the Unit properties: systemd sends them after the Service properties, so the
     * state is then complete.
     */
    if (strcmp(interface, UNIT_INTERFACE) == 0)
        watch->on_changed(watch->owner, monotime_now());
    return 0;
}

static int get_all_properties(struct registry_dbus_watch *watch, const char *interface,
                              sd_bus_message_handler_t on_result);

static int handle_service_properties(sd_bus_message *message, void *owner, sd_bus_error *error)
{
    struct registry_dbus_watch *watch = owner;

    (void)error;
    if (!sd_bus_message_is_method_error(message, NULL) &&
        read_properties(message, &watch->properties) >= 0)
        watch->on_changed(watch->owner, monotime_now());
    return 0;
}

static int handle_unit_properties(sd_bus_message *message, void *owner, sd_bus_error *error)
{
    struct registry_dbus_watch *watch = owner;

    (void)error;
    if (!sd_bus_message_is_method_error(message, NULL) &&
        read_properties(message, &watch->properties) >= 0)
        (void)get_all_properties(watch, SERVICE_INTERFACE, handle_service_properties);
    return 0;
}

static int get_all_properties(struct registry_dbus_watch *watch, const char *interface,
                              sd_bus_message_handler_t on_result)
{
    struct registry_dbus *bus = watch->bus;
    sd_bus_slot *slot = NULL;

    if (bus->bus == NULL)
        return -ENOTCONN;
    const int r =
        sd_bus_call_method_async(bus->bus, &slot, SYSTEMD_BUS_NAME, watch->path,
                                 PROPERTIES_INTERFACE, "GetAll", on_result, watch, "s", interface);
    store_bus_slot(watch, BUS_SLOT_PROPERTIES_CALL, slot);
    return r < 0 ? r : 0;
}

void registry_dbus_query_unit(struct registry_dbus_watch *watch)
{
    /* If the bus is disconnected, the query is repeated after the reconnect. */
    if (watch->bus != NULL)
        (void)get_all_properties(watch, UNIT_INTERFACE, handle_unit_properties);
}

static int add_signal_match(struct registry_dbus_watch *watch)
{
    sd_bus_slot *slot = NULL;
    const int r = sd_bus_match_signal_async(watch->bus->bus, &slot, SYSTEMD_BUS_NAME, watch->path,
                                            PROPERTIES_INTERFACE, "PropertiesChanged",
                                            handle_signal, NULL, watch);

    store_bus_slot(watch, BUS_SLOT_SIGNAL_MATCH, slot);
    return r < 0 ? r : 0;
}

static void handle_io(struct loop_io *io, unsigned events, struct monotime now)
{
    (void)events;
    process_bus_messages(io->owner, now);
}

/*
 * Handles the reply to the permission check. Every error except a timeout counts as a denial,
 * because a masked or broken polkitd does not return AccessDenied.
 */
static int handle_permission_reply(sd_bus_message *message, void *owner, sd_bus_error *error)
{
    struct registry_dbus *bus = owner;
    const sd_bus_error *reply_error = sd_bus_message_get_error(message);

    (void)error;
    bus->is_permission_denied = reply_error != NULL &&
                                !sd_bus_error_has_name(reply_error, SD_BUS_ERROR_TIMEOUT) &&
                                !sd_bus_error_has_name(reply_error, SD_BUS_ERROR_NO_REPLY);
    return 0;
}

/*
 * Tests whether the launcher may start units by calling ResetFailed on a dummy unit. That method
 * needs the same permission as a start and has no effect on a unit that never ran.
 */
static void check_unit_start_permission(struct registry_dbus *bus)
{
    char *path = NULL;

    if (sd_bus_path_encode(MANAGER_PATH "/unit",
                           "regha-registry@" PERMISSION_TEST_UNIT_INSTANCE ".service", &path) >= 0)
        (void)sd_bus_call_method_async(bus->bus, NULL, SYSTEMD_BUS_NAME, path, UNIT_INTERFACE,
                                       "ResetFailed", handle_permission_reply, bus, "");
    free(path);
}

const char *registry_dbus_get_permission_error(struct registry_dbus *bus)
{
    if (bus == NULL || !bus->is_permission_denied)
        return NULL;
    if (bus->bus != NULL) {
        /* Check again, because the operator may have granted the permission meanwhile. */
        check_unit_start_permission(bus);
        schedule_bus_processing(bus);
    }
    return PERMISSION_DENIED_MESSAGE;
}

static int connect_bus(struct registry_dbus *bus)
{
    int r = sd_bus_open_system(&bus->bus);

    if (r >= 0) /* systemd sends unit signals only to subscribers. */
        r = sd_bus_call_method_async(bus->bus, NULL, SYSTEMD_BUS_NAME, MANAGER_PATH,
                                     MANAGER_INTERFACE, "Subscribe", NULL, NULL, NULL);
    if (r < 0) {
        bus->bus = sd_bus_close_unref(bus->bus);
        return r;
    }
    check_unit_start_permission(bus);
    bus->io.fd = sd_bus_get_fd(bus->bus);
    for (struct registry_dbus_watch *watch = bus->watches; watch != NULL; watch = watch->next) {
        (void)add_signal_match(watch);
        registry_dbus_query_unit(watch);
    }
    return 0;
}

static void process_bus_messages(struct registry_dbus *bus, struct monotime now)
{
    int r;

    do
        r = sd_bus_process(bus->bus, NULL);
    while (r > 0);
    if (r < 0)
        disconnect(bus, now);
    else
        update_bus_io_and_timer(bus, now);
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    struct registry_dbus *bus = timer->owner;

    if (bus->bus == NULL && connect_bus(bus) < 0)
        set_timer(bus, monotime_add(now, RECONNECT_INTERVAL_NS));
    else
        process_bus_messages(bus, now);
}

bool registry_dbus_has_systemd(void)
{
    return sd_booted() > 0;
}

bool registry_dbus_runs_in_launcher_unit(void)
{
    char *unit = NULL;
    const bool in_unit = registry_dbus_has_systemd() && sd_pid_get_unit(0, &unit) >= 0 &&
                         strcmp(unit, "regha-launcher.service") == 0;

    free(unit);
    return in_unit;
}

int registry_dbus_open(struct loop *loop, struct registry_dbus **ret_bus, struct err *err)
{
    struct registry_dbus *bus = calloc(1, sizeof(*bus));

    if (bus == NULL)
        return err_set(err, ENOMEM, "out of memory for the system bus");
    bus->loop = loop;
    bus->io = (struct loop_io){.name = "bus", .fd = -1, .handler = handle_io, .owner = bus};
    loop_timer_init(&bus->timer, "bus", handle_timer, bus);
    /* Calls wait in the bus's queue until it is connected. */
    (void)connect_bus(bus);
    schedule_bus_processing(bus);
    *ret_bus = bus;
    return 0;
}

void registry_dbus_close(struct registry_dbus *bus)
{
    if (bus == NULL)
        return;
    disconnect(bus, (struct monotime){0});
    loop_timer_cancel(bus->loop, &bus->timer);
    free(bus);
}

int registry_dbus_watch(struct registry_dbus *bus, struct registry_dbus_watch *watch,
                        const char *instance)
{
    char *path = NULL;

    registry_dbus_unwatch(watch);
    snprintf(watch->unit_name, sizeof(watch->unit_name), "regha-registry@%s.service", instance);
    if (sd_bus_path_encode(MANAGER_PATH "/unit", watch->unit_name, &path) < 0)
        return -ENOMEM;
    const bool path_fits = strlen(path) < sizeof(watch->path);
    copy_text(watch->path, sizeof(watch->path), path);
    free(path);
    if (!path_fits)
        return -ENAMETOOLONG;
    memset(&watch->properties, 0, sizeof(watch->properties));
    watch->bus = bus;
    watch->next = bus->watches;
    bus->watches = watch;
    return bus->bus != NULL ? add_signal_match(watch) : 0;
}

void registry_dbus_unwatch(struct registry_dbus_watch *watch)
{
    if (watch->bus == NULL)
        return;
    struct registry_dbus_watch **link = &watch->bus->watches;
    while (*link != watch)
        link = &(*link)->next;
    *link = watch->next;
    for (size_t i = 0; i < 3; i++)
        watch->bus_slots[i] = sd_bus_slot_unref(watch->bus_slots[i]);
    watch->bus = NULL;
}

/* Recognizes a denial by polkit, or by systemd if polkit is not available. */
static bool is_access_denied(const sd_bus_error *reply_error)
{
    return sd_bus_error_has_name(reply_error, SD_BUS_ERROR_ACCESS_DENIED) ||
           sd_bus_error_has_name(reply_error, SD_BUS_ERROR_INTERACTIVE_AUTHORIZATION_REQUIRED);
}

static int handle_job_queued(sd_bus_message *message, void *owner, sd_bus_error *error)
{
    struct registry_dbus_watch *watch = owner;
    const sd_bus_error *reply_error = sd_bus_message_get_error(message);
    char reason[ERROR_TEXT_BYTES];

    (void)error;
    if (reply_error != NULL && is_access_denied(reply_error))
        copy_text(reason, sizeof(reason), PERMISSION_DENIED_MESSAGE);
    else if (reply_error != NULL)
        strbuf_format_message(
            reason, sizeof(reason), "systemd refused to start %s: %s", watch->unit_name,
            reply_error->message != NULL ? reply_error->message : reply_error->name);
    watch->on_job_queued(watch->owner, reply_error != NULL ? reason : NULL, monotime_now());
    return 0;
}

static int call_systemd_manager(struct registry_dbus_watch *watch, const char *method)
{
    struct registry_dbus *bus = watch->bus;
    sd_bus_slot *slot = NULL;

    if (bus == NULL || bus->bus == NULL)
        return -ENOTCONN;
    const int r = sd_bus_call_method_async(bus->bus, &slot, SYSTEMD_BUS_NAME, MANAGER_PATH,
                                           MANAGER_INTERFACE, method, handle_job_queued, watch,
                                           "ss", watch->unit_name, "replace");
    store_bus_slot(watch, BUS_SLOT_START_STOP_CALL, slot);
    return r < 0 ? r : 0;
}

int registry_dbus_start_unit(struct registry_dbus_watch *watch)
{
    return call_systemd_manager(watch, "StartUnit");
}

int registry_dbus_stop_unit(struct registry_dbus_watch *watch)
{
    return call_systemd_manager(watch, "StopUnit");
}

void registry_dbus_kill_unit(struct registry_dbus_watch *watch)
{
    struct registry_dbus *bus = watch->bus;

    if (bus == NULL || bus->bus == NULL)
        return;
    (void)sd_bus_call_method_async(bus->bus, NULL, SYSTEMD_BUS_NAME, MANAGER_PATH,
                                   MANAGER_INTERFACE, "KillUnit", NULL, NULL, "ssi",
                                   watch->unit_name, "all", SIGKILL);
    schedule_bus_processing(bus);
}

static void report_launcher_restart_reply(struct registry_dbus *bus, bool is_unit_restarting)
{
    bus->on_reply(bus->restart_query_owner, is_unit_restarting, monotime_now());
}

static int handle_job_type_reply(sd_bus_message *message, void *owner, sd_bus_error *error)
{
    const char *type = "";

    (void)error;
    if (sd_bus_message_is_method_error(message, NULL) ||
        sd_bus_message_read(message, "v", "s", &type) < 0)
        type = "";
    report_launcher_restart_reply(owner,
                                  strcmp(type, "restart") == 0 || strcmp(type, "try-restart") == 0);
    return 0;
}

static int get_property(struct registry_dbus *bus, const char *path, const char *interface,
                        const char *property, sd_bus_message_handler_t on_result)
{
    const int r =
        sd_bus_call_method_async(bus->bus, NULL, SYSTEMD_BUS_NAME, path, PROPERTIES_INTERFACE,
                                 "Get", on_result, bus, "ss", interface, property);

    schedule_bus_processing(bus);
    return r < 0 ? r : 0;
}

static int handle_launcher_job_reply(sd_bus_message *message, void *owner, sd_bus_error *error)
{
    const char *path;
    uint32_t job;

    (void)error;
    if (sd_bus_message_is_method_error(message, NULL) ||
        sd_bus_message_read(message, "v", "(uo)", &job, &path) < 0 || job == 0 ||
        get_property(owner, path, JOB_INTERFACE, "JobType", handle_job_type_reply) < 0)
        report_launcher_restart_reply(owner, false);
    return 0;
}

void registry_dbus_query_launcher_restart(struct registry_dbus *bus, void *owner,
                                          void (*on_reply)(void *owner, bool is_unit_restarting,
                                                           struct monotime now))
{
    char *unit = NULL, *path = NULL;
    int r = bus->bus == NULL ? -ENOTCONN : sd_pid_get_unit(0, &unit);

    bus->restart_query_owner = owner;
    bus->on_reply = on_reply;
    if (r >= 0)
        r = sd_bus_path_encode(MANAGER_PATH "/unit", unit, &path);
    if (r >= 0)
        r = get_property(bus, path, UNIT_INTERFACE, "Job", handle_launcher_job_reply);
    free(unit);
    free(path);
    if (r < 0)
        report_launcher_restart_reply(bus, false);
}
