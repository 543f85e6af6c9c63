# SPDX-License-Identifier: GPL-2.0-or-later OR AGPL-3.0-only
"""Garage refuses a multipart upload of an empty object, which is how a container registry stores an empty file."""

from harness import Cluster, Server, main


def stores_empty_object(server: Server, key: str, has_part: bool) -> bool:
    upload, etags = server.create_upload(key), []
    if has_part:
        part = server.try_request("PUT", f"{upload}&partNumber=1")
        print(f"{key}: UploadPart:", part)
        if part.status != 200:
            return False
        etags.append(part.etag)
    print(f"{key}: CompleteMultipartUpload:", server.complete_upload(upload, etags))
    response = server.try_request("GET", key)
    print(f"{key}: GET:", response)
    return response.status == 200 and not response.body


def is_fault_present(cluster: Cluster) -> bool:
    (server,) = cluster.start(1)
    results = [stores_empty_object(server, "empty-part", True), stores_empty_object(server, "no-part", False)]
    return not all(results)


if __name__ == "__main__":
    main(is_fault_present)
