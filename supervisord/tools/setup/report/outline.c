/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/report/outline.h"

static void print_storage(const struct setup_choices *choices, FILE *out)
{
    const struct setup_answers *answers = &choices->answers;

    if (choices->store_directory[0] != '\0')
        fprintf(out, "  keep three copies of the images with Garage, in %s of the nodes\n",
                choices->store_directory);
    else if (answers->directory[0] != '\0')
        fprintf(out, "  keep the images in %s\n", answers->directory);
    else if (answers->bucket[0] != '\0' && answers->minio_url[0] != '\0')
        fprintf(out, "  keep the images in the bucket %s at %s\n", answers->bucket,
                answers->minio_url);
    else
        fputs("  keep the images in an S3 storage\n", out);
}

void setup_outline_print(const struct setup_choices *choices, FILE *out)
{
    const struct setup_answers *answers = &choices->answers;

    fputs("  run the registry on", out);
    for (size_t i = 0; i < answers->node_count; i++)
        fprintf(out, "%s %s (%s)", i > 0 ? "," : "", answers->nodes[i].name,
                answers->nodes[i].address);
    fprintf(out, "\n  %s at %s, port %s", choices->adoption ? "listen" : "serve clients",
            answers->virtual_address, answers->port);
    if (choices->adoption)
        fputs(", and refuse pushes until the cutover", out);
    else if (choices->public_name[0] != '\0')
        fprintf(out, ", as %s", choices->public_name);
    fputc('\n', out);
    if (choices->uses_node_proxy)
        fputs("  also serve clients on port 443, with nginx on every node\n", out);
    print_storage(choices, out);
    if (choices->enables[SETUP_FEATURE_TLS])
        fprintf(out, "  use TLS, with %s\n",
                choices->certificate_path ? choices->certificate_path : "the cluster's own CA");
    if (choices->enables[SETUP_FEATURE_LOGIN])
        fprintf(out, "  require a login, and add the user %s\n", choices->login_user);
    if (choices->enables[SETUP_FEATURE_GC_SCHEDULE])
        fputs("  free the space of deleted images once a day\n", out);
    if (choices->backup_location[0] != '\0')
        fprintf(out, "  back up once a day to %s\n", choices->backup_location);
}
