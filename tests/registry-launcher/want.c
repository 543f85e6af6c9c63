/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Test client that takes reghad's role towards a real regha-launcher. It reads lines from stdin:
 * "desired state KEY=VALUE\t..." (list elements separated by '|'), "end" and "partial". It prints each state
 * as a line "KIND\tKEY=VALUE\t...".
 */
#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bundle.h"
#include "base/ipc/channel.h"
#include "base/loop.h"
#include "base/os/process.h"
#include "registry-launcher/message.h"

#define LINE_BYTES 8192

struct program {
    struct loop *loop;
    struct loop_io input;
    struct channel_client *client;
    char text[LINE_BYTES];
    size_t used;
};

static void set_list(char *list, uint16_t *used, const char *value)
{
    const size_t length = strlen(value);

    *used = 0;
    if (length == 0 || length >= REGISTRY_STRING_LIST_BYTES)
        return;
    memcpy(list, value, length + 1);
    for (size_t i = 0; i < length; i++)
        if (list[i] == '|')
            list[i] = '\0';
    *used = (uint16_t)(length + 1);
}

static void set_text(char *text, size_t size_bytes, const char *value)
{
    snprintf(text, size_bytes, "%s", value);
}

static void set_desired_state_field(struct registry_desired_state *desired_state, const char *key,
                                    const char *value)
{
    struct registry_params *params = &desired_state->params;
    const long long number = strtoll(value, NULL, 10);

    if (strcmp(key, "name") == 0)
        set_text(params->name, sizeof(params->name), value);
    else if (strcmp(key, "config") == 0)
        set_text(params->config_path, sizeof(params->config_path), value);
    else if (strcmp(key, "listen") == 0)
        set_text(params->listen_address, sizeof(params->listen_address), value);
    else if (strcmp(key, "debug") == 0)
        set_text(params->debug_address, sizeof(params->debug_address), value);
    else if (strcmp(key, "certificate") == 0)
        set_text(params->certificate_path, sizeof(params->certificate_path), value);
    else if (strcmp(key, "argv") == 0)
        set_list(params->argv, &params->argv_bytes, value);
    else if (strcmp(key, "environment") == 0)
        set_list(params->environment, &params->environment_bytes, value);
    else if (strcmp(key, "files") == 0)
        set_list(params->files, &params->files_bytes, value);
    else if (strcmp(key, "backend") == 0)
        params->backend = (uint8_t)number;
    else if (strcmp(key, "drain_ms") == 0)
        params->drain_timeout_ns = number * NS_PER_MS;
    else if (strcmp(key, "stall_ms") == 0)
        params->stall_timeout_ns = number * NS_PER_MS;
    else if (strcmp(key, "budget") == 0)
        params->restart_policy.max_restarts = (uint32_t)number;
    else if (strcmp(key, "window_ms") == 0)
        params->restart_policy.window_ns = number * NS_PER_MS;
    else if (strcmp(key, "first_ms") == 0)
        params->restart_policy.initial_delay_ns = number * NS_PER_MS;
    else if (strcmp(key, "max_ms") == 0)
        params->restart_policy.max_delay_ns = number * NS_PER_MS;
    else if (strcmp(key, "handover") == 0)
        params->supports_overlapping_restart = number != 0;
    else if (strcmp(key, "run") == 0)
        desired_state->should_run = number != 0;
    else if (strcmp(key, "serial") == 0)
        desired_state->restart_generation = (uint32_t)number;
    else if (strcmp(key, "readonly") == 0)
        desired_state->readonly = number != 0;
    else if (strcmp(key, "no_purging") == 0)
        desired_state->disable_upload_purging = number != 0;
    else if (strcmp(key, "bundle") == 0)
        set_text(desired_state->bundle_digest, sizeof(desired_state->bundle_digest), value);
    else if (strcmp(key, "users_item") == 0)
        desired_state->users_item = (uint16_t)number;
    else if (strcmp(key, "unanswered_ns") == 0)
        desired_state->unanswered_ns = number;
    else if (strcmp(key, "environment_file") == 0)
        set_text(params->environment_file, sizeof(params->environment_file), value);
}

static void send_desired_state(struct program *program, char *fields)
{
    struct registry_desired_state desired_state = {.should_run = false};
    char *rest = NULL;

    for (char *field = strtok_r(fields, "\t", &rest); field != NULL;
         field = strtok_r(NULL, "\t", &rest)) {
        char *equals = strchr(field, '=');

        if (equals == NULL)
            continue;
        *equals = '\0';
        set_desired_state_field(&desired_state, field, equals + 1);
    }
    const int r = channel_client_send_desired_state(
        program->client, &registry_message_desired_state_layout, &desired_state);
    if (r < 0)
        printf("error\ttext=%s\n", strerror(-r));
}

static void send_message(struct program *program, const struct wire_layout *layout,
                         const void *desired_state)
{
    const int r = channel_client_send_desired_state(program->client, layout, desired_state);

    if (r < 0)
        printf("error\ttext=%s\n", strerror(-r));
}

/* Handles "hook NAME STATE SINCE TIMEOUT_MS PROGRAM|PROGRAM". */
static void send_hook(struct program *program, const char *args)
{
    struct registry_hook_desired_state desired_state = {.vrid = 51,
                                                        .priority = 150,
                                                        .node_name = "n1",
                                                        .interface = "lab0",
                                                        .reason = "link",
                                                        .addresses = "10.0.0.100 10.0.0.101"};
    char programs[REGISTRY_STRING_LIST_BYTES] = "";
    unsigned state = 0;
    long long since = 0, timeout_ms = 0;

    sscanf(args, "%31s %u %lld %lld %1000s", desired_state.name, &state, &since, &timeout_ms,
           programs);
    desired_state.state = (uint8_t)state;
    desired_state.is_registry_hook = state >= REGISTRY_HOOK_REGISTRY_STATE_OFFSET;
    desired_state.state_changed_ns = since;
    desired_state.timeout_ns = timeout_ms * NS_PER_MS;
    set_list(desired_state.programs, &desired_state.programs_bytes, programs);
    send_message(program, &registry_message_hook_desired_state_layout, &desired_state);
}

/* Handles "read NAME SERIAL". */
static void send_read(struct program *program, const char *args)
{
    struct registry_read_config_request desired_state = {.request_id = 0};

    sscanf(args, "%31s %u", desired_state.name, &desired_state.request_id);
    send_message(program, &registry_message_read_config_layout, &desired_state);
}

/* Handles "exec NAME SERIAL TIMEOUT_MS ARGV|ARGV". */
static void send_exec(struct program *program, const char *args)
{
    struct registry_exec_probe_desired_state desired_state = {.attempt_id = 0};
    char argv[REGISTRY_STRING_LIST_BYTES] = "";
    long long timeout_ms = 0;

    sscanf(args, "%31s %u %lld %1000[^\n]", desired_state.name, &desired_state.attempt_id,
           &timeout_ms, argv);
    desired_state.timeout_ns = timeout_ms * NS_PER_MS;
    set_list(desired_state.argv, &desired_state.argv_bytes, argv);
    send_message(program, &registry_message_exec_probe_desired_state_layout, &desired_state);
}

static void handle_line(struct program *program, char *line)
{
    if (strncmp(line, "hook ", 5) == 0)
        send_hook(program, line + 5);
    if (strncmp(line, "exec ", 5) == 0)
        send_exec(program, line + 5);
    if (strncmp(line, "read ", 5) == 0)
        send_read(program, line + 5);
    if (strncmp(line, "goal ", 5) == 0)
        send_desired_state(program, line + 5);
    else if (strcmp(line, "end") == 0 || strcmp(line, "partial") == 0)
        (void)channel_client_commit_desired_states(program->client, strcmp(line, "partial") == 0);
}

static void handle_input(struct loop_io *io, unsigned events, struct monotime now)
{
    struct program *program = io->owner;
    const ssize_t got =
        read(io->fd, program->text + program->used, sizeof(program->text) - program->used);
    char *begin = program->text;

    (void)events;
    (void)now;
    if (got <= 0) {
        loop_stop(program->loop, 0);
        return;
    }
    program->used += (size_t)got;
    for (char *end = memchr(begin, '\n', program->used); end != NULL;
         end = memchr(begin, '\n', program->used)) {
        *end = '\0';
        handle_line(program, begin);
        program->used -= (size_t)(end + 1 - begin);
        begin = end + 1;
    }
    memmove(program->text, begin, program->used);
}

static void print_status(const struct registry_status *status)
{
    printf("status\tname=%s\tstate=%s\tpid=%lld\trun=%d\tbackend=%u\tstarts=%u\tcause=%s\tcode=%d"
           "\tdigest=%s\tcaptured_digest=%s\tcaptured_error=%s\tdetail=%s\tstarted_ns=%lld"
           "\treadonly=%d\tno_purging=%d\tdraining_pid=%lld\tbundle_error=%s\tread_serial=%u"
           "\tcertificate_end_s=%lld",
           status->name, registry_message_state_name(status->state), (long long)status->pid,
           status->should_run, status->backend, status->start_count,
           registry_message_exit_cause_name(status->exit_cause), status->exit_code,
           status->running_config_digest, status->local_config_digest, status->config_read_error,
           status->detail, (long long)status->started_ns, status->readonly,
           status->disable_upload_purging, (long long)status->draining_pid,
           status->bundle_write_error, status->config_read_request_id,
           (long long)status->certificate_expiry_s);
    for (unsigned cause = 0; cause < REGISTRY_EXIT_CAUSE_COUNT; cause++)
        printf("\texits_%s=%u", registry_message_exit_cause_name(cause),
               status->exit_counts[cause]);
    printf("\n");
}

/* Prints the whole captured configuration in hex, so that a test can compare it with the file. */
static void print_capture(struct channel_message *state)
{
    const struct registry_bundle_info *capture = state->value;
    uint8_t *bytes = calloc(1, capture->bundle_bytes + 1);
    const ssize_t got = bytes == NULL ? -1 : pread(state->fd, bytes, capture->bundle_bytes, 0);
    const bool writable = pwrite(state->fd, "x", 1, 0) == 1;
    struct bundle bundle = {.count = 0};

    if (got <= 0 || bundle_decode(bytes, (size_t)got, &bundle) < 0)
        printf("what was captured is no bundle\n");
    printf("capture\tname=%s\tpath=%s\tdigest=%s\twritable=%d\ttext=", capture->name, capture->path,
           capture->digest, writable);
    for (size_t i = 0; bundle.count > 0 && i < bundle_get_config_file(&bundle)->data_bytes; i++)
        printf("%02x", (unsigned char)bundle_get_config_file(&bundle)->data[i]);
    printf("\n");
    free(bytes);
}

static void print_hook(const struct registry_hook_status *status)
{
    printf("hook\tname=%s\tstate=%s\tsince=%lld\trunning=%d\truns=%u\tfailures=%u"
           "\tcoalesced=%u\twords=%s\n",
           status->name, registry_message_hook_state_name(status->state),
           (long long)status->state_changed_ns, status->is_running, status->run_count,
           status->failure_count, status->skipped_state_change_count, status->last_error);
}

static void print_exec(const struct registry_exec_probe_status *status)
{
    printf("exec\tname=%s\tserial=%u\tend=%u\tcode=%d\twords=%s\n", status->name,
           status->attempt_id, status->outcome, status->code, status->output);
}

static void handle_received(void *owner, struct channel_message *state, struct monotime now)
{
    (void)owner;
    (void)now;
    if (state->layout == &registry_message_status_layout)
        print_status(state->value);
    else if (state->layout == &registry_message_bundle_layout)
        print_capture(state);
    else if (state->layout == &registry_message_hook_status_layout)
        print_hook(state->value);
    else if (state->layout == &registry_message_exec_probe_status_layout)
        print_exec(state->value);
    else if (state->layout == &process_stats_layout)
        printf("process\tpid=%lld\tstalls=%llu\tworst=%s\tworst_ns=%lld\n",
               (long long)((const struct process_stats *)state->value)->pid,
               (unsigned long long)((const struct process_stats *)state->value)->loop_stall_count,
               ((const struct process_stats *)state->value)->longest_stall_handler,
               (long long)((const struct process_stats *)state->value)->longest_stall_ns);
}

static void handle_ready(void *owner, struct monotime now)
{
    (void)owner;
    (void)now;
    printf("ready\n");
}

static void handle_lost(void *owner, struct monotime now)
{
    (void)owner;
    (void)now;
    printf("lost\n");
}

int main(void)
{
    static const struct wire_layout *const states[] = {&process_stats_layout,
                                                       &registry_message_status_layout,
                                                       &registry_message_drain_status_layout,
                                                       &registry_message_bundle_layout,
                                                       &registry_message_hook_status_layout,
                                                       &registry_message_exec_probe_status_layout,
                                                       NULL};
    static struct program program;
    const struct passwd *server = getpwnam(PROCESS_LAUNCHER_USER);
    struct err err;

    setvbuf(stdout, NULL, _IOLBF, 0);
    const struct channel_client_params params = {
        .path = PROCESS_LAUNCHER_SOCKET,
        .server_uid = server != NULL ? server->pw_uid : 0,
        .actual_state_layouts = states,
        .owner = &program,
        .on_actual_state_received = handle_received,
        .on_ready = handle_ready,
        .on_disconnected = handle_lost,
    };
    program.input = (struct loop_io){
        .name = "input", .fd = STDIN_FILENO, .handler = handle_input, .owner = &program};
    if (loop_new(NS_PER_S, &program.loop, &err) < 0 ||
        loop_io_start(program.loop, &program.input, LOOP_READ) < 0 ||
        channel_client_open(program.loop, &params, &program.client, &err) < 0) {
        fprintf(stderr, "%s\n", err.text);
        return 1;
    }
    return loop_run(program.loop);
}
