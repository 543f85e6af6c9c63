/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/keepalived/host.h"

#include <arpa/inet.h>
#include <errno.h>
#include <glob.h>
#include <ifaddrs.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/strbuf.h"

static int read_file(void *owner, const char *path, struct file *ret_file, struct err *err)
{
    (void)owner;
    return file_read(path, KEEPALIVED_HOST_FILE_BYTES_MAX, ret_file, err);
}

static int find_files(void *owner, const char *pattern,
                      void (*on_match)(void *on_match_context, const char *path),
                      void *on_match_context)
{
    glob_t found;

    (void)owner;
    const int r = glob(pattern, GLOB_BRACE, NULL, &found);
    if (r != 0)
        return r == GLOB_NOSPACE ? -ENOMEM : -ENOENT;
    for (size_t i = 0; i < found.gl_pathc; i++)
        on_match(on_match_context, found.gl_pathv[i]);
    globfree(&found);
    return 0;
}

static int find_program(void *owner, const char *name, char path[KEEPALIVED_HOST_PATH_BYTES])
{
    static const char *const dirs[] = {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin",
                                       "/usr/bin"};

    (void)owner;
    if (strchr(name, '/') != NULL)
        return strbuf_format_exact(path, KEEPALIVED_HOST_PATH_BYTES, "%s", name) == 0 &&
                       access(path, X_OK) == 0
                   ? 0
                   : -ENOENT;
    for (size_t i = 0; i < ARRAY_SIZE(dirs); i++)
        if (strbuf_format_exact(path, KEEPALIVED_HOST_PATH_BYTES, "%s/%s", dirs[i], name) == 0 &&
            access(path, X_OK) == 0)
            return 0;
    return -ENOENT;
}

static bool is_primary_ipv4_candidate(const struct ifaddrs *entry, const char *interface)
{
    const struct sockaddr_in *const mask = (const void *)entry->ifa_netmask;

    /* Skip /32 addresses, which are most likely virtual IP addresses. */
    return strcmp(entry->ifa_name, interface) == 0 && entry->ifa_addr != NULL &&
           entry->ifa_addr->sa_family == AF_INET && mask != NULL &&
           mask->sin_addr.s_addr != INADDR_BROADCAST;
}

static int find_interface_address(void *owner, const char *interface, struct address *ret_address)
{
    struct ifaddrs *entries;
    int result = -EADDRNOTAVAIL;

    (void)owner;
    if (getifaddrs(&entries) < 0)
        return -errno;
    for (const struct ifaddrs *entry = entries; entry != NULL && result < 0;
         entry = entry->ifa_next) {
        if (!is_primary_ipv4_candidate(entry, interface))
            continue;
        *ret_address =
            address_from_ipv4(((const struct sockaddr_in *)(void *)entry->ifa_addr)->sin_addr);
        result = 0;
    }
    freeifaddrs(entries);
    return result;
}

struct keepalived_host_ops keepalived_host_get_local_ops(void)
{
    struct keepalived_host_ops host = {
        .read_file = read_file,
        .find_files = find_files,
        .find_program = find_program,
        .find_interface_address = find_interface_address,
    };

    if (gethostname(host.name, sizeof(host.name) - 1) < 0)
        host.name[0] = '\0';
    host.name[strcspn(host.name, ".")] = '\0';
    host.has_keepalived_script_user = getpwnam("keepalived_script") != NULL;
    return host;
}
