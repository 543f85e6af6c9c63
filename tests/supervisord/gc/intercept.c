/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * intercept - LD_PRELOAD library that lets a test delay the file operations of regha-gc.
 *
 * Before each deletion, replacement and listing it sends "OPERATION PATH" to the socket named by
 * INTERCEPT_SOCKET, and waits until the test closes the connection. See intercept.py.
 */
#include <dirent.h>
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static void wait_for_test(const char *operation, const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char unused;

    snprintf(address.sun_path, sizeof(address.sun_path), "%s", getenv("INTERCEPT_SOCKET"));
    if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0 ||
        dprintf(fd, "%s %s\n", operation, path) < 0 || recv(fd, &unused, 1, 0) != 0)
        abort();
    close(fd);
}

int unlink(const char *path)
{
    int (*const next)(const char *) = dlsym(RTLD_NEXT, __func__);

    wait_for_test("DELETE", path);
    return next(path);
}

int renameat(int old_fd, const char *old_path, int new_fd, const char *new_path)
{
    int (*const next)(int, const char *, int, const char *) = dlsym(RTLD_NEXT, __func__);

    wait_for_test("PUT", new_path);
    return next(old_fd, old_path, new_fd, new_path);
}

int rename(const char *old_path, const char *new_path)
{
    int (*const next)(const char *, const char *) = dlsym(RTLD_NEXT, __func__);

    wait_for_test("PUT", new_path);
    return next(old_path, new_path);
}

DIR *fdopendir(int fd)
{
    DIR *(*const next)(int) = dlsym(RTLD_NEXT, __func__);

    if (getenv("INTERCEPT_LISTINGS"))
        wait_for_test("LIST", "");
    return next(fd);
}
