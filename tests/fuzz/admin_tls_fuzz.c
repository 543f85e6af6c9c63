/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the readers of users' certificate, key and htpasswd files. */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/tools/admin/tls/ca.h"
#include "supervisord/tools/admin/users/htpasswd.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct admin_pem_objects objects = {.key = NULL};
    struct admin_ca_names names = {.count = 0};
    char *text = strndup((const char *)bytes, size);
    struct err err;

    assert(text != NULL);
    (void)admin_pem_decode((const char *)bytes, size, &objects, &err);
    if (objects.certificate_count > 0)
        admin_ca_add_certificate_names(&names, objects.certificates[0], true);
    admin_pem_free_objects(&objects);
    (void)admin_ca_add_name(&names, text, &err);
    const bool has_other_user = admin_htpasswd_has_user(text, "b");
    assert(admin_htpasswd_remove_user(&text, "a", &err) >= 0);
    assert(!admin_htpasswd_has_user(text, "a"));
    assert(admin_htpasswd_has_user(text, "b") == has_other_user);
    free(text);
    return 0;
}
