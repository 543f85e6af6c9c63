# SPDX-License-Identifier: GPL-2.0-or-later
"""Password hashes for htpasswd files, from the system's libcrypt."""

import ctypes


def bcrypt(password: str, cost: int) -> str:
    """`cost` is the base-2 logarithm of the number of rounds."""
    library = ctypes.CDLL("libcrypt.so.1")
    library.crypt_gensalt.restype = library.crypt.restype = ctypes.c_char_p
    salt = library.crypt_gensalt(b"$2b$", ctypes.c_ulong(cost), None, 0)
    if not salt:
        raise ValueError(f"libcrypt rejects the cost {cost}")
    return library.crypt(password.encode(), salt).decode()
