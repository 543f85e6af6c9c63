/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/system - Linux system calls and constants that older C libraries or headers lack.
 *
 * The library's versions are used if they exist. Otherwise the system call is made directly, and a
 * kernel that lacks it returns ENOSYS, so callers detect missing features at run time.
 *
 * Source: pidfd_open(2), pidfd_send_signal(2), waitid(2), close_range(2); sigabbrev_np(3);
 * linux/if_addr.h.
 */
#ifndef SUPERVISORD_BASE_OS_SYSTEM_H
#define SUPERVISORD_BASE_OS_SYSTEM_H

#include <features.h>
#include <linux/if_addr.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <unistd.h>

#if __has_include(<sys/pidfd.h>) /* glibc has this header since 2.36. */
#include <sys/pidfd.h>
#else
static inline int pidfd_open(pid_t pid, unsigned flags)
{
    return (int)syscall(SYS_pidfd_open, pid, flags);
}

static inline int pidfd_send_signal(int pidfd, int signal, siginfo_t *info, unsigned flags)
{
    return (int)syscall(SYS_pidfd_send_signal, pidfd, signal, info, flags);
}
#endif

#ifndef P_PIDFD
#define P_PIDFD ((idtype_t)3)
#endif

#ifndef CLOSE_RANGE_CLOEXEC
#define CLOSE_RANGE_CLOEXEC (1U << 2)
#endif

/*
 * IFA_PROTO is an enum constant in the headers of Linux 5.18 and later, so #ifndef cannot detect
 * it. This is the kernel's value.
 */
#define IFA_PROTO 11

#ifndef SYS_close_range
#define SYS_close_range 436 /* This system call number is the same on every Debian architecture. */
#endif

#if !__GLIBC_PREREQ(2, 34)
static inline int close_range(unsigned first, unsigned last, int flags)
{
    return (int)syscall(SYS_close_range, first, last, flags);
}
#endif

#if !__GLIBC_PREREQ(2, 32)
/*
 * Fallback for glibc before 2.32. It returns NULL, which means that the signal has no name; callers
 * also print the signal number.
 */
static inline const char *sigabbrev_np(int signal)
{
    (void)signal;
    return NULL;
}
#endif

#endif
