/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the control socket end to end: the server runs in a child process, with well-behaved and
 * misbehaving clients.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/commands/control.h"
#include "supervisord/commands/session.h"
#include "supervisord/core/operator.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/world_fixture.h"

#define ANSWER_BYTES (4 * 1024 * 1024)
#define TIMEOUT_MS   10000

static struct world_fixture fixture;
static char dir[] = "/tmp/regha-control-XXXXXX";
static char path[64], other_path[64];
static struct control_server *control;

/* Only tests that wait to be disconnected use timeouts that a busy machine could reach. */
static const struct session_timeouts long_timeouts = {
    .line_read_timeout_ns = 60 * NS_PER_S,
    .interactive_idle_timeout_ns = 60 * NS_PER_S,
    .write_timeout_ns = 60 * NS_PER_S,
    .poll_interval_ns = 10 * NS_PER_MS,
};
static const struct session_timeouts short_timeouts = {
    .line_read_timeout_ns = NS_PER_S,
    .interactive_idle_timeout_ns = 2 * NS_PER_S,
    .write_timeout_ns = NS_PER_S,
    .poll_interval_ns = 10 * NS_PER_MS,
};

/* Number of configchecks that the server ran; in shared memory. */
static _Atomic unsigned *configcheck_count;
static struct core core;
static struct command_context desk = {.core = &core};

REPLACE(core_reload_config);
REPLACE(core_check_config);
REPLACE(core_operator_restart_registry);

/* Moves the socket while the reload command is still being handled. */
int __wrap_core_reload_config(struct core *unused_core, struct monotime now, struct err *err)
{
    (void)unused_core;
    (void)now;
    return control_apply_socket_path(control, other_path, err);
}

int __wrap_core_check_config(struct core *unused_core, FILE *out)
{
    (void)unused_core;
    ++*configcheck_count;
    for (int i = 0; i < 100000; i++)
        fprintf(out, "line %d\n\n", i);
    return 0;
}

int __wrap_core_operator_restart_registry(struct core *unused_core, const char *name,
                                          struct err *err)
{
    (void)unused_core;
    (void)name;
    (void)err;
    fixture.registries[0].status.started_ns = monotime_now().ns;
    fixture.probes.states[3].last_success_started_at = MONOTIME_NEVER;
    return 0;
}

static int serve(int ready_fd, const struct session_timeouts *limits)
{
    struct control_params params = {&desk, path, limits};
    struct loop *loop = NULL;
    struct err err;

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    world_fixture_init(&fixture);
    core.world = fixture.world;
    if (loop_new(NS_PER_S, &loop, &err) < 0 ||
        control_server_open(loop, &params, &control, &err) < 0) {
        fprintf(stderr, "%s\n", err.text);
        return 1;
    }
    if (write(ready_fd, "r", 1) != 1)
        return 1;
    return loop_run(loop);
}

static pid_t server;

static int start_server(const struct session_timeouts *limits)
{
    int ready[2];
    char byte;

    assert_int_equal(pipe2(ready, O_CLOEXEC), 0);
    server = fork();
    assert_true(server >= 0);
    if (server == 0)
        _exit(serve(ready[1], limits));
    close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    return 0;
}

static int start_with_long_timeouts(void **state)
{
    (void)state;
    return start_server(&long_timeouts);
}

static int start_with_short_timeouts(void **state)
{
    (void)state;
    return start_server(&short_timeouts);
}

static int stop_server(void **state)
{
    (void)state;
    kill(server, SIGKILL); /* Leaves a stale socket, which the next server must replace. */
    waitpid(server, NULL, 0);
    return 0;
}

static int try_connect(const char *socket_path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_true(fd >= 0);
    snprintf(address.sun_path, sizeof(address.sun_path), "%s", socket_path);
    if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0) {
        close(fd);
        return -errno;
    }
    return fd;
}

static int connect_client(void)
{
    const int fd = try_connect(path);

    assert_true(fd >= 0);
    return fd;
}

static void send_text(int fd, const char *text, size_t bytes)
{
    assert_int_equal(send(fd, text, bytes, MSG_NOSIGNAL), bytes);
}

/* Reads until the server closes the connection; fails the test on timeout. */
static char *read_until_eof(int fd)
{
    char *text = calloc(1, ANSWER_BYTES + 1);
    struct pollfd wait = {.fd = fd, .events = POLLIN};
    size_t used = 0;
    ssize_t got = 1;

    assert_non_null(text);
    while (got > 0 && used < ANSWER_BYTES) {
        assert_int_equal(poll(&wait, 1, TIMEOUT_MS), 1);
        got = recv(fd, text + used, ANSWER_BYTES - used, 0);
        used += got > 0 ? (size_t)got : 0;
    }
    text[used] = '\0';
    close(fd);
    return text;
}

/* Replaces the elapsed time, which depends on the machine, with N. */
static void mask_time(char *text)
{
    static const char before[] = "ready after ";
    char *digits = strstr(text, before);

    if (!digits)
        return;
    digits += strlen(before);
    const char *rest = digits + strspn(digits, "0123456789");
    if (rest > digits)
        *digits++ = 'N';
    memmove(digits, rest, strlen(rest) + 1);
}

static void expect(const char *line, const char *want)
{
    const int fd = connect_client();
    char *got;

    send_text(fd, line, strlen(line));
    got = read_until_eof(fd);
    print_message("%s", line);
    mask_time(got);
    assert_string_equal(got, want);
    free(got);
}

/* Checks that the server still responds, whatever the last client did. */
static void expect_server_responds(void)
{
    const int fd = connect_client();
    char *got;

    send_text(fd, "show vips\n", 10);
    got = read_until_eof(fd);
    assert_non_null(strstr(got, "10.0.0.100"));
    free(got);
}

static void test_line_protocol_replies(void **state)
{
    (void)state;
    expect("set exit-status on; help x; clear counters\n",
           "no such command; see reghactl help\n# rc=2\n\nthe error counters (reghactl show "
           "errors) are reset; Prometheus counters are unchanged\n# rc=0\n\n");
    expect("relaod\r\n", "unknown command \"relaod\"; the closest match is: reload\n\n");
    expect("\n", "");
    expect("quit; help x\n", "");
    expect("prompt\nhelp x\nhelp y; help z\nquit\n",
           "> no such command; see reghactl help\n\n> no such command; see reghactl "
           "help\n\nno such command; see reghactl help\n\n> ");
    expect("set exit-status on; registry registry restart; nagios x\n",
           "registry \"registry\" restarted as process 4242, ready after N ms\n# "
           "rc=0\n\nunexpected argument \"x\"\nusage: nagios\n# rc=2\n\n");
}

static void test_half_close_drops_incomplete_line(void **state)
{
    const int fd = connect_client();
    char *got;

    (void)state;
    send_text(fd, "help x\nhel", 10); /* An incomplete line is not executed. */
    shutdown(fd, SHUT_WR);
    got = read_until_eof(fd);
    assert_string_equal(got, "no such command; see reghactl help\n\n");
    free(got);
}

static void test_rejects_nul_byte_and_overlong_line(void **state)
{
    char *huge = malloc(1024 * 1024), *got;
    int fd = connect_client();

    (void)state;
    send_text(fd, "set exit-status on; show\0info\n", 30);
    got = read_until_eof(fd);
    assert_string_equal(got, "the command line contains a control character\n\n");
    free(got);

    memset(huge, 'x', 1024 * 1024);
    fd = connect_client();
    (void)send(fd, huge, 1024 * 1024, MSG_NOSIGNAL); /* The server closes the connection midway. */
    got = read_until_eof(fd);
    assert_string_equal(got, "the command line is longer than 4095 characters\n\n");
    free(got);

    huge[4095] = '\n'; /* The maximum line length. */
    fd = connect_client();
    send_text(fd, huge, 4096);
    got = read_until_eof(fd);
    assert_non_null(strstr(got, "unknown command"));
    free(got);
    free(huge);
    expect_server_responds();
}

static void test_disconnects_slow_sender(void **state)
{
    struct pollfd wait = {.events = POLLIN};
    ssize_t sent = 1;
    int bytes_sent = 0;

    (void)state;
    wait.fd = connect_client();
    while (sent == 1 && poll(&wait, 1, 20) == 0) {
        sent = send(wait.fd, "x", 1, MSG_NOSIGNAL);
        assert_true(bytes_sent++ < 200);
    }
    close(wait.fd);
    assert_true(bytes_sent > 0);
    expect_server_responds();
}

static void test_disconnects_client_that_does_not_read(void **state)
{
    const int fd = connect_client();
    struct pollfd wait = {.fd = fd, .events = POLLRDHUP};
    char *got;

    (void)state;
    send_text(fd, "configcheck\n", 12);
    assert_int_equal(poll(&wait, 1, TIMEOUT_MS), 1); /* Disconnected with the reply half written. */
    got = read_until_eof(fd);
    assert_true(strlen(got) > 0);
    assert_null(strstr(got, "line 99999"));
    free(got);
    expect_server_responds();
}

static void test_sends_long_reply_completely(void **state)
{
    const int fd = connect_client();
    char *got;

    (void)state;
    send_text(fd, "configcheck\n", 12);
    got = read_until_eof(fd);
    assert_non_null(strstr(got, "line 99999\nthe configuration file is valid\n\n"));
    /* The only empty line is the terminator. */
    assert_true(strstr(got, "\n\n") - got == (ssize_t)strlen(got) - 2);
    free(got);
}

static void test_survives_early_disconnects(void **state)
{
    (void)state;
    for (int i = 0; i < 50; i++) {
        const int fd = connect_client();

        if (i % 2)
            send_text(fd, "show config; show info\n", (size_t)i % 23);
        close(fd);
    }
    expect_server_responds();
}

static void test_limits_number_of_clients(void **state)
{
    int fds[100], refused = 0;

    (void)state;
    for (int i = 0; i < 100; i++)
        fds[i] = connect_client();
    for (int i = 0; i < 100; i++) {
        char *got;

        /* Accepted clients are disconnected by the idle timeout, the others immediately. */
        got = read_until_eof(fds[i]);
        refused += strcmp(got, "too many connections, try again\n# rc=1\n\n") == 0;
        free(got);
    }
    assert_int_equal(refused, 100 - CONTROL_CLIENTS_MAX);
    expect_server_responds();
}

/*
 * Forks an unprivileged child that fills all client slots with idle connections until `release` is
 * closed.
 */
static pid_t fork_idle_unprivileged_clients(int release, int ready)
{
    const pid_t child = fork();
    char byte = 0;

    if (child != 0)
        return child;
    if (setgid(65534) < 0 || setuid(65534) < 0)
        _exit(2);
    for (int i = 0; i < CONTROL_CLIENTS_MAX; i++)
        (void)try_connect(path);
    if (write(ready, "r", 1) != 1)
        _exit(3);
    _exit((int)read(release, &byte, 1));
}

static void test_root_can_connect_when_slots_are_full(void **state)
{
    int release[2], ready[2], status;
    char byte;

    (void)state;
    assert_int_equal(chmod(dir, 0755) | chmod(path, 0666), 0);
    assert_int_equal(pipe2(release, O_CLOEXEC) | pipe2(ready, O_CLOEXEC), 0);
    const pid_t child = fork_idle_unprivileged_clients(release[0], ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    expect_server_responds();
    close(release[1]);
    assert_int_equal(kill(child, SIGTERM), 0);
    assert_int_equal(waitpid(child, &status, 0), child);
    close(release[0]);
    close(ready[0]);
    close(ready[1]);
}

/* One line with hundreds of expensive commands must not starve other clients. */
static void test_long_command_list_does_not_starve_others(void **state)
{
    static const char command[] = "configcheck;";
    char line[4080] = "", buffer[65536];
    const int fd = connect_client();
    struct pollfd waits[] = {{.fd = fd, .events = POLLIN}, {.events = POLLIN}};

    (void)state;
    for (size_t used = 0; used + sizeof(command) < sizeof(line); used += sizeof(command) - 1)
        memcpy(line + used, command, sizeof(command) - 1);
    line[strlen(line) - 1] = '\n';
    *configcheck_count = 0;
    send_text(fd, line, strlen(line));
    assert_true(read(fd, buffer, sizeof(buffer)) > 0);
    waits[1].fd = connect_client();
    send_text(waits[1].fd, "show vips\n", 10);
    /* The server advances only while this process reads, so a pause here adds no commands. */
    while (waits[1].revents == 0) {
        assert_true(poll(waits, ARRAY_SIZE(waits), TIMEOUT_MS) > 0);
        if (waits[0].revents != 0)
            assert_true(read(fd, buffer, sizeof(buffer)) > 0);
    }
    assert_in_range(*configcheck_count, 1, 50); /* Out of 339 commands. */
    close(waits[1].fd);
    close(fd);
    expect_server_responds();
}

static void test_open_fails_if_path_is_in_use_or_invalid(void **state)
{
    struct control_params params = {&desk, path, NULL};
    struct control_server *second = NULL;
    struct loop *loop = NULL;
    struct err err;
    char want[128];

    (void)state;
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    assert_int_equal(control_server_open(loop, &params, &second, &err), -EADDRINUSE);
    snprintf(want, sizeof(want),
             "the control socket %s/there/real.sock is in use; is another reghad running?", dir);
    assert_string_equal(err.text, want);
    params.path = dir;
    assert_int_equal(control_server_open(loop, &params, &second, &err), -EEXIST);
    params.path = "/nonexistent/control.sock";
    assert_int_equal(control_server_open(loop, &params, &second, &err), -ENOENT);
    assert_string_equal(err.text, "cannot bind the control socket to /nonexistent/control.sock: No "
                                  "such file or directory");
    loop_free(loop);
    expect_server_responds();
}

static void test_socket_follows_symlink_with_mode_0660(void **state)
{
    struct stat status;

    (void)state;
    assert_int_equal(lstat(path, &status), 0);
    /* The symlink is kept, and the socket is created at its target. */
    assert_true(S_ISLNK(status.st_mode));
    assert_int_equal(stat(path, &status), 0);
    assert_true(S_ISSOCK(status.st_mode));
    assert_int_equal(status.st_mode & 07777, 0660);
}

static void test_reload_moves_socket(void **state)
{
    int fd;

    (void)state;
    expect("set exit-status on; reload\n", "the configuration was reloaded\n# rc=0\n\n");
    fd = try_connect(path);
    assert_int_equal(fd, -ENOENT);
    fd = try_connect(other_path);
    assert_true(fd >= 0);
    close(fd);
}

static void test_level_follows_uid_and_groups(void **state)
{
    static const struct control_socket_groups wanted = {100, 200}, none = {(gid_t)-1, (gid_t)-1};
    static const struct {
        const char *rule;
        uid_t uid;
        gid_t groups[3];
        const struct control_socket_groups *wanted;
        enum command_permission_level level;
    } rows[] = {
        {"root is admin", 0, {5, 6, 7}, &wanted, COMMAND_PERMISSION_ADMIN},
        {"in no group", 1000, {5, 6, 7}, &wanted, COMMAND_PERMISSION_NONE},
        {"group regha looks", 1000, {5, 100, 7}, &wanted, COMMAND_PERMISSION_USER},
        {"regha-operator operates", 1000, {5, 6, 200}, &wanted, COMMAND_PERMISSION_OPERATOR},
        {"the higher one counts", 1000, {100, 200, 7}, &wanted, COMMAND_PERMISSION_OPERATOR},
        {"group root is nothing", 1000, {0, 0, 0}, &wanted, COMMAND_PERMISSION_NONE},
        {"a missing group is nobody's", 1000, {(gid_t)-1, 1, 2}, &none, COMMAND_PERMISSION_NONE},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_int_equal(
            control_get_user_permission_level(rows[i].uid, rows[i].groups, 3, rows[i].wanted),
            rows[i].level);
}

/*
 * A real unprivileged client: its level comes from the kernel's peer credentials, not from its
 * input.
 */
static void test_denies_unprivileged_client(void **state)
{
    pid_t child;
    int status;

    (void)state;
    assert_int_equal(chmod(dir, 0755), 0);
    assert_int_equal(chmod(path, 0666), 0);
    child = fork();
    if (child == 0) {
        char *got;
        int fd;

        if (setgid(65534) < 0 || setuid(65534) < 0)
            _exit(2);
        fd = connect_client();
        send_text(fd, "set exit-status on; show info; reload\n", 38);
        got = read_until_eof(fd);
        _exit(strcmp(got,
                     "permission denied: \"show info\" is restricted to members of group regha; "
                     "uid 65534 has no access\n# rc=4\n\npermission denied: \"reload\" is "
                     "restricted to root; uid 65534 has no access\n# rc=4\n\n") != 0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static int make_dir(void **state)
{
    char target_dir[64];

    (void)state;
    configcheck_count = mmap(NULL, sizeof(*configcheck_count), PROT_READ | PROT_WRITE,
                             MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(configcheck_count != MAP_FAILED);
    assert_non_null(mkdtemp(dir));
    snprintf(target_dir, sizeof(target_dir), "%s/there", dir);
    snprintf(path, sizeof(path), "%s/control.sock", dir);
    snprintf(other_path, sizeof(other_path), "%s/other.sock", dir);
    assert_int_equal(mkdir(target_dir, 0755), 0);
    return symlink("there/real.sock", path);
}

static int remove_dir(void **state)
{
    char name[96];

    (void)state;
    unlink(path);
    unlink(other_path);
    snprintf(name, sizeof(name), "%s/there/real.sock", dir);
    unlink(name);
    snprintf(name, sizeof(name), "%s/there", dir);
    rmdir(name);
    return rmdir(dir);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start_with_long_timeouts, stop_server)
#define TIMEOUT_TEST(name)                                                                         \
    cmocka_unit_test_setup_teardown(name, start_with_short_timeouts, stop_server)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_line_protocol_replies),
        TEST(test_half_close_drops_incomplete_line),
        TEST(test_rejects_nul_byte_and_overlong_line),
        TIMEOUT_TEST(test_disconnects_slow_sender),
        TIMEOUT_TEST(test_disconnects_client_that_does_not_read),
        TEST(test_sends_long_reply_completely),
        TEST(test_survives_early_disconnects),
        TIMEOUT_TEST(test_limits_number_of_clients),
        TEST(test_root_can_connect_when_slots_are_full),
        TEST(test_long_command_list_does_not_starve_others),
        TEST(test_open_fails_if_path_is_in_use_or_invalid),
        TEST(test_socket_follows_symlink_with_mode_0660),
        TEST(test_reload_moves_socket),
        cmocka_unit_test(test_level_follows_uid_and_groups),
        TEST(test_denies_unprivileged_client),
    };

    if (geteuid() != 0)
        return 77; /* Skip the test, because its commands require root. */
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
