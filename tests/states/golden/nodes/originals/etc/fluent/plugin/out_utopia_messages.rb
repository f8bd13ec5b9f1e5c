# managed by Salt - edit salt/fluentd/files/plugin/out_utopia_messages.rb
require "fluent/plugin/output"
require_relative "utopia_messages"

module Fluent::Plugin
  # Takes lines of log files ({"path", "line"}), and sends their messages to its @label.
  class UtopiaMessagesOutput < Output
    Fluent::Plugin.register_output("utopia_messages", self)
    helpers :event_emitter, :timer

    config_param :last_line, :string # a pattern for lines that nothing can be added to
    config_param :wait, :time # for the rest of a message
    Log = Struct.new(:messages, :tag, :read_at)

    def configure(conf)
      super
      @last = Regexp.new(@last_line)
      @logs = {} # by path, while they have waiting lines
      @lock = Mutex.new
    end

    def start
      super
      timer_execute(:utopia_messages, 0.5) { give_up(@wait) }
    end

    def process(tag, events)
      @lock.synchronize do
        found, read = [], {}
        events.each do |_time, record|
          path = record["path"]
          read[path] = @logs[path] ||= Log.new(Utopia::Messages.new(path, @last), tag, Fluent::Clock.now)
          found.concat(read[path].messages.add(record["line"]))
        end
        pass_on(tag, found)
        # After `pass_on`, because the wait for a full buffer must not cut a trace in two.
        read.each { |path, log| log.messages.waiting? ? log.read_at = Fluent::Clock.now : @logs.delete(path) }
      end
    end

    # The inputs have stopped, and their positions are past the waiting lines. The buffer is still open.
    def shutdown
      give_up(0)
      super
    end

    private

    def give_up(seconds)
      @lock.synchronize do
        idle = @logs.select { |_, log| Fluent::Clock.now - log.read_at >= seconds }
        idle.each { |path, log| pass_on(log.tag, @logs.delete(path).messages.flush) }
      end
    end

    def pass_on(tag, messages)
      return if messages.empty?

      router.emit_stream(tag, Fluent::MultiEventStream.new([Fluent::EventTime.now] * messages.size, messages))
    end
  end
end
