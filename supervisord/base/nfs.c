/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/nfs.h"

#include "base/macro.h"
#include "base/strbuf.h"

/*
 * lookupcache=none makes each path walk fetch names and attributes from the server. Without an
 * attribute cache, lookupcache=positive is enough. The kernel prints actimeo=0 and noac as the four
 * timeouts that they set. noac alone is not enough, because NFS 3 detects a changed directory only
 * by its timestamp, which misses a change in the same clock tick.
 */
static bool has_fresh_lookups(const char *options)
{
    static const char *const alternative[] = {"lookupcache=pos", "acregmin=0", "acregmax=0",
                                              "acdirmin=0", "acdirmax=0"};

    for (size_t i = 0; i < ARRAY_SIZE(alternative); i++)
        if (!mountinfo_has_option(options, alternative[i]))
            return mountinfo_has_option(options, "lookupcache=none");
    return true;
}

static uint8_t find_faults(const char *options)
{
    uint8_t faults = has_fresh_lookups(options) ? 0 : NFS_FAULT_CACHED_LOOKUPS;

    if (mountinfo_has_option(options, "nocto"))
        faults |= NFS_FAULT_NOCTO;
    /* nolock implies local_lock=all. gc takes a POSIX lock, so local_lock=flock is harmless. */
    if (mountinfo_has_option(options, "nolock"))
        faults |= NFS_FAULT_NOLOCK;
    else if (mountinfo_has_option(options, "local_lock=all") ||
             mountinfo_has_option(options, "local_lock=posix"))
        faults |= NFS_FAULT_LOCAL_LOCK;
    if (mountinfo_has_option(options, "soft"))
        faults |= NFS_FAULT_SOFT;
    /* softerr implies softreval. */
    if (mountinfo_has_option(options, "softerr"))
        faults |= NFS_FAULT_SOFTERR;
    else if (mountinfo_has_option(options, "softreval"))
        faults |= NFS_FAULT_SOFTREVAL;
    return faults;
}

struct nfs_mount nfs_evaluate_mount(const struct mountinfo_entry *entry)
{
    struct nfs_mount mount = {.is_nfs = strcmp(entry->type, "nfs") == 0 ||
                                        strcmp(entry->type, "nfs4") == 0};

    if (!mount.is_nfs)
        return mount;
    mount.faults = find_faults(entry->options);
    for (size_t i = 0; i < sizeof(mount.source) - 1 && entry->source[i] != '\0'; i++)
        mount.source[i] = (unsigned char)entry->source[i] < ' ' ? '?' : entry->source[i];
    return mount;
}

struct nfs_remedy nfs_format_remedy(uint8_t faults)
{
    static const struct {
        enum nfs_fault fault;
        const char *option;
    } harmful[] = {{NFS_FAULT_NOCTO, "nocto"},           {NFS_FAULT_NOLOCK, "nolock"},
                   {NFS_FAULT_LOCAL_LOCK, "local_lock"}, {NFS_FAULT_SOFT, "soft"},
                   {NFS_FAULT_SOFTERR, "softerr"},       {NFS_FAULT_SOFTREVAL, "softreval"}};
    struct nfs_remedy remedy;
    struct strbuf buf = strbuf_from_buffer(remedy.text, sizeof(remedy.text));
    const char *separator = "remove ";

    if (faults & NFS_FAULT_CACHED_LOOKUPS) {
        strbuf_add(&buf, "set lookupcache=none");
        separator = " and remove ";
    }
    for (size_t i = 0; i < ARRAY_SIZE(harmful); i++) {
        if (!(faults & harmful[i].fault))
            continue;
        strbuf_add_strings(&buf, separator, harmful[i].option, NULL);
        separator = ",";
    }
    return remedy;
}
