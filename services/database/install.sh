#!/bin/sh
# Install the programs of Debian's packages, given as PACKAGE/RELEASE. MIRROR replaces the image's package sources.
# The packages are only unpacked, with their libraries. All their dependencies would add Perl, LLVM and a first database.
set -eu
export DEBIAN_FRONTEND=noninteractive
own=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)

cd /etc/apt/sources.list.d
if [ -n "${MIRROR:-}" ]; then
    rm -f ./*.sources ./*.list ../sources.list
    printf 'Types: deb\nURIs: %s\nSuites: %s\nComponents: main\n\n' \
        "$MIRROR" "$own" "$MIRROR-security" "$own-security" >mirror.sources
fi
# The image has its sources in either of apt's two formats.
stanzas=$(find . -name '*.sources' -exec sed -s '$G' {} +)
lines=$(find . .. -maxdepth 1 -name '*.list' -exec sed -s '$G' {} +)
for package; do
    release=${package#*/}
    [ "$release" != "$own" ] || continue
    echo "$stanzas" | sed "/^Suites:/s/$own/$release/g" >"$release.sources"
    echo "$lines" | sed "s/ $own/ $release/" >"$release.list"
done
apt-get update --error-on=any -o Acquire::Languages=none -o Dir::Cache::pkgcache=/tmp/apt.bin

apt() { apt-get --yes --no-install-recommends -o Dir::Cache::pkgcache=/tmp/apt.bin -o Dpkg::Options::=--force-unsafe-io "$@"; }
# Patroni is pure Python. Its libraries come from the image's own release, so that it replaces no library of the server.
case " $* " in *" patroni/"*)
    apt install --target-release "/^$own(-security|-updates)?\$/" \
        python3-dateutil python3-dnspython python3-etcd python3-psutil python3-psycopg2 python3-urllib3 python3-yaml
    ;;
esac
install -d -o _apt /tmp/packages
cd /tmp/packages
for package; do
    apt download --target-release "/^${package#*/}(-security|-updates)?\$/" "${package%/*}"
done
libraries=$(for file in *.deb; do dpkg-deb --field "$file" Depends; done | tr , '\n' |
    grep -E '^ ?z?lib' | grep -Ev 'llvm|perl|gdal|sfcgal' | paste -sd,)
command -v python3 >/dev/null || libraries="$libraries, python3"
# Where only Patroni is of another release, no library may follow it there.
target=$(printf '%s\n' "$@" | grep -v '^patroni/' | grep -qv "/$own\$" || echo "/^$own(-security|-updates)?\$/")
apt satisfy ${target:+--target-release "$target"} "$libraries, tzdata, zstd"
mkdir -p /var/lib/dpkg/status.d
for file in *.deb; do
    dpkg-deb --extract "$file" files
    dpkg-deb --field "$file" >"/var/lib/dpkg/status.d/${file%%_*}" # for scanners of images
done
rm -rf files/usr/lib/postgresql/*/lib/bitcode files/usr/lib/postgresql/*/lib/llvmjit* files/usr/share/locale files/usr/share/man
# PostGIS comes without rasters and solids, which need GDAL and SFCGAL. Its package would link the other control files.
find files \( -name 'postgis_raster*' -o -name 'postgis_sfcgal*' \) -prune -exec rm -r {} +
find files -name '*-3.control' | while read -r file; do ln -sf "${file##*/}" "${file%-3.control}.control"; done
cp -a files/usr /

useradd --uid 5000 --create-home database
install -d -o database -g database -m 0700 /data /run/database
printf '#!/bin/sh\nPYTHONPATH=/opt/utopia exec python3 -m database "$@"\n' >/usr/local/bin/database
chmod 0755 /usr/local/bin/database
rm -rf /tmp/packages /tmp/apt.bin /var/lib/apt/lists/* /var/cache/apt/*.bin /var/cache/apt/archives/*.deb
