# `utopia` sets REGISTRY to the platform's registry, which has Debian.
ARG REGISTRY=127.0.0.1:10500
FROM $REGISTRY/base/debian
# These gems are Debian's. For the gems of your own Gemfile.lock, see README.md.
RUN apt-get update && apt-get install --yes --no-install-recommends \
    bundler puma ruby-activerecord ruby-pg ruby-railties ruby-sprockets-rails && rm -rf /var/lib/apt/lists/*
WORKDIR /app
# Without RAILS_ENV, Rails runs in development mode, and shows your code to visitors.
ENV RAILS_ENV=production RAILS_LOG_TO_STDOUT=1 RAILS_SERVE_STATIC_FILES=1 BUNDLE_WITHOUT=development:test
COPY Gemfile* ./
RUN bundle install --local
COPY . .
# Rails demands a key to start, but the assets do not depend on it. The real one is a secret in utopia.yaml.
RUN SECRET_KEY_BASE=unused bin/rails assets:precompile \
    && useradd --create-home rails && mkdir -p log tmp/pids && chown -R rails log tmp
USER rails
EXPOSE 3000
CMD ["bin/rails", "server", "--binding", "0.0.0.0", "--port", "3000"]
