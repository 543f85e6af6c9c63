/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the evaluation of NFS mount options, in the form in which Linux 6.1 prints them. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/nfs.h"

#define ACTIMEO_0 "acregmin=0,acregmax=0,acdirmin=0,acdirmax=0,"
#define SET       "set lookupcache=none"

static struct nfs_mount evaluate(const char *type, const char *source, const char *options)
{
    return nfs_evaluate_mount(
        &(struct mountinfo_entry){.type = type, .source = source, .options = options});
}

static void each_unsafe_option_has_its_remedy(void **state)
{
    static const struct {
        const char *options, *remedy;
        bool has_stale_cache;
    } rows[] = {
        {"rw,vers=4.2,namlen=255,hard,proto=tcp,timeo=600,local_lock=none", SET, true},
        {"rw,hard,lookupcache=none,local_lock=none", "", false},
        {"rw," ACTIMEO_0 "hard,lookupcache=pos", "", false},
        {"rw,sync," ACTIMEO_0 "hard,noac,lookupcache=pos", "", false},
        {"rw,sync," ACTIMEO_0 "hard,noac", SET, true},
        {"rw,hard,lookupcache=pos", SET, true},
        {"rw,acdirmin=0,acdirmax=0,hard,lookupcache=pos", SET, true},
        {"rw,acregmin=0,acregmax=0,hard,lookupcache=pos", SET, true},
        {"rw,acregmin=0,acdirmin=0,hard,lookupcache=pos", SET, true},
        {"rw,acregmin=1,acregmax=1,acdirmin=1,acdirmax=1,lookupcache=pos", SET, true},
        {"rw,hard,nocto,lookupcache=none", "remove nocto", true},
        {"rw,vers=3,hard,nolock,lookupcache=none,local_lock=all", "remove nolock", false},
        {"rw,vers=3,hard,lookupcache=none,local_lock=all", "remove local_lock", false},
        {"rw,vers=3,hard,lookupcache=none,local_lock=posix", "remove local_lock", false},
        {"rw,vers=3,hard,lookupcache=none,local_lock=flock", "", false},
        {"rw,soft,lookupcache=none", "remove soft", false},
        {"rw,softerr,softreval,lookupcache=none", "remove softerr", false},
        {"rw,hard,softreval,lookupcache=none", "remove softreval", false},
        {"rw,soft,softreval,nocto,nolock", SET " and remove nocto,nolock,soft,softreval", true},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct nfs_mount mount = evaluate(i % 2 ? "nfs" : "nfs4", "nas:/", rows[i].options);

        assert_true(mount.is_nfs);
        assert_string_equal(nfs_format_remedy(mount.faults).text, rows[i].remedy);
        assert_int_equal((mount.faults & NFS_FAULTS_STALE_CACHE) != 0, rows[i].has_stale_cache);
    }
    assert_non_null(strstr(nfs_format_remedy(UINT8_MAX).text, "softreval"));
}

static void other_file_systems_have_no_faults(void **state)
{
    static const char *const types[] = {"ext4", "nfsd", "cifs", "fuse.nfs"};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
        const struct nfs_mount mount = evaluate(types[i], "nas:/", "rw,soft,nolock");

        assert_false(mount.is_nfs);
        assert_int_equal(mount.faults, 0);
    }
}

static void source_is_safe_to_display(void **state)
{
    char source[300] = "";

    (void)state;
    assert_string_equal(evaluate("nfs", "nas:/a\n\033[2J", "rw").source, "nas:/a??[2J");
    memset(source, 'x', sizeof(source) - 1);
    const struct nfs_mount mount = evaluate("nfs", source, "rw");
    assert_int_equal(strlen(mount.source), sizeof(mount.source) - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_unsafe_option_has_its_remedy),
        cmocka_unit_test(other_file_systems_have_no_faults),
        cmocka_unit_test(source_is_safe_to_display),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
