"""Install keys of apt repositories after checking their fingerprints."""

from pathlib import Path


def pinned(name, source, fingerprint, setting, instead_of_sha1=""):
    """Write the key in `source` to the keyring `name`, if it is the expected key and the only one.

    `setting`: where operators write the fingerprint, for the message.
    `instead_of_sha1`: what to supply in place of a key that is bound with SHA-1, on systems whose apt rejects those.
    """
    wanted = fingerprint.replace(" ", "").upper()
    try:
        found = __salt__["openpgp.fingerprints"](source)
    except (OSError, ValueError, IndexError) as error:
        return _result(name, False, f"{source} cannot be read: {error}")
    if not wanted:
        return _result(
            name,
            False,
            f"the setting {setting} is empty. The key that was fetched has the fingerprint {', '.join(found)}: "
            f"compare it with what the vendor publishes, then write it into settings of cluster.yaml",
        )
    if found != [wanted]:
        return _result(name, False, f"the key has the fingerprint {', '.join(found)}, and {setting} says {wanted}")
    if instead_of_sha1 and __salt__["openpgp.has_only_sha1"](source):
        return _result(name, False, f"this Debian release rejects keys bound with SHA-1: supply {instead_of_sha1}")
    return _trusted(name, __salt__["openpgp.dearmoured"](source), wanted)


def _trusted(name, content, wanted):
    keyring = Path(name)
    if keyring.exists() and keyring.read_bytes() == content:
        return _result(name, True, f"trusts {wanted}")
    if __opts__["test"]:
        return _result(name, None, f"would trust {wanted}")
    keyring.write_bytes(content)
    keyring.chmod(0o644)
    return _result(name, True, f"trusts {wanted}", {"key": wanted})


def _result(name, result, comment, changes=None):
    return {"name": name, "result": result, "comment": comment, "changes": changes or {}}
