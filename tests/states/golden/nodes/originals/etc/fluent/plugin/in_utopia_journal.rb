# managed by Salt - edit salt/fluentd/files/plugin/in_utopia_journal.rb
require "fluent/plugin/in_systemd"
require_relative "utopia_ids"

module Fluent::Plugin
  # The package's input `systemd` (fluent-plugin-systemd 1.1.1), with our documents and two corrections.
  class UtopiaJournalInput < SystemdInput
    Fluent::Plugin.register_input("utopia_journal", self)

    SEVERITIES = %w[emerg alert crit err warning notice info debug].freeze
    ACCESS_LOG = "16".freeze # the facility local0
    config_param :node, :string

    def configure(conf)
      super
      @ids = Utopia::JournalIds.new(@node)
      @reading = Mutex.new
    end

    # The original closes the journal while its other thread still reads.
    def shutdown
      @running = false
      @reading.synchronize { super }
    end

    private

    def run
      @reading.synchronize { super if @running }
    end

    # The original skips one entry, which it takes for that of the cursor. It is a new one if the cursor's entry is deleted, or
    # is of another unit: rsyslog, whose cursor we take over, reads all units.
    def seek_to(position)
      return super unless position.is_a?(String)

      @journal.seek(position)
      @journal.seek(position) unless @journal.move_next && @journal.cursor?(position)
    end

    def formatted(entry)
      fields, time = entry.to_h, entry.realtime_timestamp
      message = Utopia::JournalIds.text(fields["MESSAGE"])
      {
        "id" => @ids.of(time, fields["_PID"], message),
        "@timestamp" => time.getutc.strftime("%Y-%m-%dT%H:%M:%S.%6NZ"),
        "message" => message,
        "unit" => fields["_SYSTEMD_UNIT"],
        "severity" => SEVERITIES[(fields["PRIORITY"] || 5).to_i],
        "stream" => fields["SYSLOG_FACILITY"] == ACCESS_LOG ? "access" : "journal",
      }
    end
  end
end
