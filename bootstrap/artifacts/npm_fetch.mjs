// Download the archive of one package: `node npm_fetch.mjs NAME@VERSION TARGET`.
// It uses Debian's small client of the npm registry, which takes address and login from .npmrc, as npm does.
import { writeFile } from "node:fs/promises";
import { createRequire } from "node:module";

const require = createRequire("/usr/share/nodejs/");
const load = async (name) => (await import(require.resolve(name))).default;

// One line, without the request: that has the login.
process.on("uncaughtException", (error) => {
  console.error(error.code ?? error.name);
  process.exit(1);
});

const [wanted, target] = process.argv.slice(2);
const at = wanted.lastIndexOf("@");
const [describe, login, got] = await Promise.all(["package-json", "registry-auth-token", "got"].map(load));
const { tarball } = (await describe(wanted.slice(0, at), { version: wanted.slice(at + 1) })).dist;
const known = login(tarball, { recursive: true });
const headers = known ? { authorization: `${known.type} ${known.token}` } : {};
await writeFile(target, await got(tarball, { headers }).buffer());
