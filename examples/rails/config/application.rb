require "bundler/setup"
require "logger"
require "rails"
require "active_record/railtie"
require "action_controller/railtie"
require "sprockets/railtie"

module Notes
  class Application < Rails::Application
    config.load_defaults 6.1
  end
end
