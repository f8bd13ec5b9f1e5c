ARG BASE
FROM $BASE
ARG PACKAGES
ARG MIRROR
# Another day installs Debian's updates instead of using the cache.
ARG DAY
COPY . /opt/utopia/
RUN sh /opt/utopia/install.sh $PACKAGES
USER database
CMD ["database", "serve"]
