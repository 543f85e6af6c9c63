/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/realtime.h"

#include <assert.h>
#include <errno.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <linux/capability.h>
#include <sys/syscall.h>

#include "base/log.h"

#define SCHED_FIFO_PRIORITY 50
/*
 * Value of RLIMIT_RTTIME. The kernel kills a real-time process that runs this long without
 * blocking, because it would monopolise its core. The process is then restarted.
 */
#define RTTIME_LIMIT_US    500000
#define REALTIME_CAPS_MASK (CAP_TO_MASK(CAP_SYS_NICE) | CAP_TO_MASK(CAP_IPC_LOCK))

static_assert(CAP_TO_INDEX(CAP_SYS_NICE) == 0 && CAP_TO_INDEX(CAP_IPC_LOCK) == 0,
              "both are in the first word");

/*
 * Adds CAP_SYS_NICE and CAP_IPC_LOCK to the effective set if `should_enable` and they are
 * permitted; otherwise removes them. Returns the effective set.
 *
 * CAP_IPC_LOCK must stay effective while memory is locked, because later allocations would fail
 * without it.
 */
static uint32_t set_realtime_capabilities(bool should_enable)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct capability_sets[_LINUX_CAPABILITY_U32S_3] = {{0}};

    if (syscall(SYS_capget, &header, capability_sets) < 0)
        return 0;
    const uint32_t previous_effective_caps = capability_sets[0].effective;
    capability_sets[0].effective =
        (previous_effective_caps & ~REALTIME_CAPS_MASK) |
        (should_enable ? capability_sets[0].permitted & REALTIME_CAPS_MASK : 0);
    if (syscall(SYS_capset, &header, capability_sets) == 0)
        return capability_sets[0].effective;
    log_warning("cannot set the capabilities for real-time scheduling", "error=\"%s\"",
                strerror(errno));
    return previous_effective_caps;
}

static void lock_memory(bool has_ipc_lock)
{
    struct rlimit limit;

    /*
     * Under a memlock limit, MCL_FUTURE would make a later allocation fail, which is worse than a
     * page fault.
     */
    if (!has_ipc_lock &&
        (getrlimit(RLIMIT_MEMLOCK, &limit) < 0 || limit.rlim_cur != RLIM_INFINITY)) {
        log_warning(
            "not permitted to lock memory; VRRP advertisements may be late under memory pressure",
            "needs=CAP_IPC_LOCK");
        return;
    }
    if (mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) < 0)
        log_warning("cannot lock memory; VRRP advertisements may be late under memory pressure",
                    "error=\"%s\"", strerror(errno));
}

static bool has_sched_policy(int policy)
{
    return (sched_getscheduler(0) & ~SCHED_RESET_ON_FORK) == policy;
}

static int set_sched_policy(int policy, int priority)
{
    const struct sched_param param = {.sched_priority = priority};

    return sched_setscheduler(0, policy | SCHED_RESET_ON_FORK, &param);
}

static void enable_realtime(int64_t interval_ns)
{
    const struct rlimit rttime_limit = {RTTIME_LIMIT_US, RTTIME_LIMIT_US};

    lock_memory(set_realtime_capabilities(true) & CAP_TO_MASK(CAP_IPC_LOCK));
    if (setrlimit(RLIMIT_RTTIME, &rttime_limit) < 0)
        log_warning("cannot limit real-time CPU time (RLIMIT_RTTIME)", "error=\"%s\"",
                    strerror(errno));
    if (set_sched_policy(SCHED_FIFO, SCHED_FIFO_PRIORITY) < 0)
        log_warning("cannot use SCHED_FIFO; VRRP advertisements may be late under load",
                    "interval_ms=%lld needs=CAP_SYS_NICE error=\"%s\"",
                    (long long)(interval_ns / NS_PER_MS), strerror(errno));
}

static void disable_realtime(void)
{
    if (!has_sched_policy(SCHED_OTHER) && set_sched_policy(SCHED_OTHER, 0) < 0)
        log_warning("cannot switch from SCHED_FIFO back to SCHED_OTHER", "error=\"%s\"",
                    strerror(errno));
    (void)munlockall(); /* Has no effect if no memory is locked. */
    (void)set_realtime_capabilities(false);
}

void vrrp_realtime_configure(int64_t interval_ns)
{
    if (interval_ns >= VRRP_REALTIME_INTERVAL_THRESHOLD_NS)
        disable_realtime();
    else if (!has_sched_policy(SCHED_FIFO))
        enable_realtime(interval_ns);
}
