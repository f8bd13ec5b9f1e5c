# managed by Salt - edit salt/fluentd/files/plugin/in_utopia_access.rb
require "fluent/plugin/input"
require "io/wait"
require "json"
require "socket"

module Fluent::Plugin
  # Fetches the edge's access log from its sender (salt/access-log), which keeps the lines until they are confirmed.
  class UtopiaAccessInput < Input
    Fluent::Plugin.register_input("utopia_access", self)
    helpers :thread

    config_param :path, :string
    config_param :tag, :string

    def start
      super
      thread_create(:utopia_access) { fetch while thread_current_running? }
    end

    private

    def fetch
      UNIXSocket.open(@path) do |sender|
        (return unless thread_current_running?) until sender.wait_readable(1)
        records = JSON.parse(sender.readline.force_encoding("UTF-8"))
        router.emit_stream(@tag, Fluent::MultiEventStream.new([Fluent::EventTime.now] * records.size, records))
        sender.write(".")
      end
    rescue StandardError => error
      log.warn "cannot fetch the access log: #{error.class}"
      sleep 1
    end
  end
end
