/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the readers of users' certificate, key, htpasswd and renewal files. */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/tools/admin/certbot/renewal_file.h"
#include "supervisord/tools/admin/tls/ca.h"
#include "supervisord/tools/admin/users/htpasswd.h"
#include "supervisord/tools/admin/users/import.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* No imported user may add a line or a role to the registry's file. */
static void import_users(const char *bytes, size_t size, enum admin_import_server server)
{
    struct admin_import_users users;
    struct err err;

    (void)admin_import_parse_users(bytes, size, server, &users, &err);
    for (size_t i = 0; i < users.count; i++)
        assert(!strpbrk(users.items[i].name, ":\r\n") && !strpbrk(users.items[i].hash, ": \r\n"));
    admin_import_free_users(&users);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct admin_pem_objects objects = {.key = NULL};
    struct admin_ca_names names = {.count = 0};
    struct admin_certbot_parameters parameters;
    char *text = strndup((const char *)bytes, size);
    struct err err;

    assert(text != NULL);
    (void)admin_pem_decode((const char *)bytes, size, &objects, &err);
    if (objects.certificate_count > 0)
        admin_ca_add_certificate_names(&names, objects.certificates[0], true);
    admin_pem_free_objects(&objects);
    (void)admin_ca_add_name(&names, text, &err);
    (void)admin_renewal_file_parse(text, &parameters, &err);
    import_users((const char *)bytes, size, ADMIN_IMPORT_SERVER_NGINX);
    import_users((const char *)bytes, size, ADMIN_IMPORT_SERVER_DISTRIBUTION);
    const bool has_other_user = admin_htpasswd_has_user(text, "b");
    assert(admin_htpasswd_remove_user(&text, "a", &err) >= 0);
    assert(!admin_htpasswd_has_user(text, "a"));
    assert(admin_htpasswd_has_user(text, "b") == has_other_user);
    free(text);
    return 0;
}
