Rails.application.configure do
  config.cache_classes = true
  config.eager_load = true
  config.force_ssl = true # the edge and the health check send X-Forwarded-Proto
  config.assets.compile = false
  config.active_record.dump_schema_after_migration = false
  config.public_file_server.enabled = ENV["RAILS_SERVE_STATIC_FILES"].present?
  config.logger = ActiveSupport::Logger.new($stdout) if ENV["RAILS_LOG_TO_STDOUT"].present?
  config.log_level = :info
end
