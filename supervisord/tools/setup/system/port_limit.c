/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/port_limit.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/file_save.h"
#include "supervisord/tools/setup/system/command.h"

#define KERNEL_PATH    "/proc/sys/net/ipv4/ip_unprivileged_port_start"
#define KERNEL_DEFAULT 1024
#define CONFIG_FORMAT                                                                              \
    "# The registry that regha starts is unprivileged.\n" SETUP_PORT_LIMIT_SYSCTL " = %u\n"
#define TEXT_BYTES 256

unsigned setup_port_limit_read(void)
{
    char text[TEXT_BYTES];

    return file_read_start(KERNEL_PATH, text, sizeof(text)) > 0 ? (unsigned)strtoul(text, NULL, 10)
                                                                : 0;
}

static int set_limit(unsigned port, struct err *err)
{
    CLEANUP(cleanup_close) const int fd = open(KERNEL_PATH, O_WRONLY | O_CLOEXEC);

    if (fd < 0 || dprintf(fd, "%u\n", port) < 0)
        return err_set_from_errno(err, "cannot set " SETUP_PORT_LIMIT_SYSCTL " for port %u", port);
    return 0;
}

int setup_port_limit_lower(unsigned port, struct err *err)
{
    char text[TEXT_BYTES];

    if (access(KERNEL_PATH, W_OK) < 0) /* A container can have a read-only /proc/sys. */
        return err_set_from_errno(err, "cannot set " SETUP_PORT_LIMIT_SYSCTL " for port %u", port);
    snprintf(text, sizeof(text), CONFIG_FORMAT, port);
    /* The file comes first, because a repeated setup checks only the kernel. */
    const int r = file_save_text(SETUP_PORT_LIMIT_CONFIG, text, 0644, FILE_SAVE_MAKE_PARENTS, err);
    return r < 0 ? r : set_limit(port, err);
}

unsigned setup_port_limit_read_own(void)
{
    char text[TEXT_BYTES], expected[TEXT_BYTES];
    unsigned port;

    if (file_read_start(SETUP_PORT_LIMIT_CONFIG, text, sizeof(text)) <= 0 ||
        sscanf(text, CONFIG_FORMAT, &port) != 1)
        return 0;
    snprintf(expected, sizeof(expected), CONFIG_FORMAT, port);
    return strcmp(text, expected) == 0 ? port : 0;
}

/* Whether an unconnected socket of a user other than root has a low port; see proc_net(5). */
static bool has_dependent_socket(const char *table_path, unsigned limit)
{
    FILE *table = fopen(table_path, "re");
    char line[TEXT_BYTES];
    unsigned port, uid;
    bool is_found = false;

    if (!table)
        return false;
    while (!is_found && fgets(line, sizeof(line), table))
        is_found = sscanf(line, "%*s %*[^:]:%x %*[0]:0000 %*s %*s %*s %*s %u", &port, &uid) == 2 &&
                   uid != 0 && port >= limit && port < KERNEL_DEFAULT;
    fclose(table);
    return is_found;
}

static bool is_set_in_other_file(void)
{
    char ignored[1];

    return setup_command_query(
        ignored, sizeof(ignored),
        "grep -Rqs ^[^#;]*ip_unprivileged_port_start --exclude=%s /etc/sysctl.conf /etc/sysctl.d /run/sysctl.d /usr/lib/sysctl.d",
        strrchr(SETUP_PORT_LIMIT_CONFIG, '/') + 1);
}

int setup_port_limit_withdraw(struct err *err)
{
    static const char *const tables[] = {"/proc/net/tcp", "/proc/net/tcp6", "/proc/net/udp",
                                         "/proc/net/udp6"};
    const unsigned port = setup_port_limit_read_own();
    int r = 0;

    for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
        if (port == 0 || has_dependent_socket(tables[i], port))
            return 0;
    if (port < KERNEL_DEFAULT && port == setup_port_limit_read() && !is_set_in_other_file())
        r = set_limit(KERNEL_DEFAULT, err);
    else if (setup_port_limit_read() != KERNEL_DEFAULT)
        printf(SETUP_PORT_LIMIT_SYSCTL
               " stays %u until the next boot, because it is also set elsewhere.\n",
               setup_port_limit_read());
    if (r == 0 && unlink(SETUP_PORT_LIMIT_CONFIG) < 0)
        return err_set_from_errno(err, "cannot remove " SETUP_PORT_LIMIT_CONFIG);
    return r;
}
