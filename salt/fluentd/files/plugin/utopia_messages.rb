# managed by Salt - edit salt/fluentd/files/plugin/utopia_messages.rb
require "json"
require_relative "utopia_ids"

module Utopia
  # Turns the lines of one log file in Docker's format into messages: it joins the pieces of long lines, and traces.
  # The rules are those of salt/rsyslog/files/rsyslog.conf, so that both shippers give a message the same id.
  class Messages
    MOST_WAITING = 16 << 20 # bytes of the file
    MOST_BYTES = 4 << 20 # of a message. Further pieces of its line are cut
    MOST_OF_A_TRACE = 256 << 10 # further lines start a new message
    PIECE = 16 << 10 # Docker splits lines at this size
    LABELS = { "app" => "MARATHON_APP_ID", "task" => "MESOS_TASK_ID", "version" => "MARATHON_APP_VERSION" }.freeze
    STREAMS = %w[stdout stderr].freeze
    TIME = /\A\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z\z/
    OF_A_TRACE = /\A([ \t]|Caused by:)/
    END_OF_A_TRACE = /\A[A-Za-z_][A-Za-z0-9_.]*(Error|Exception|Warning|Interrupt|Exit)(:|$)/ # in Python
    Open = Struct.new(:line, :text, :trace, :bytes, :piece)

    # `last`: matches the lines that nothing can be added to.
    def initialize(path, last)
      @container = path[%r{/(\h{12})\h*-json\.log}, 1] || path[%r{/runs/([^/.]+)}, 1]
      @last = last
      @lines, @bytes = [], 0
    end

    # Return the messages that are complete with this line of the file.
    def add(bytes)
      text = bytes.dup.force_encoding("UTF-8").scrub
      line = parsed(text)
      return [*flush, unreadable(text)] unless line

      @lines << line
      @bytes += text.bytesize
      @last.match?(text) || @bytes >= MOST_WAITING ? flush : []
    end

    # Return the messages of all waiting lines.
    def flush
      lines, @lines, @bytes = @lines, [], 0
      found = lines.group_by { |line| line["stream"] }.values.flat_map { |of_stream| joined(of_stream) }
      found.map { |open| message(open, lines.last["time"]) }
    end

    def waiting?
      !@lines.empty?
    end

    private

    def parsed(text)
      line = JSON.parse(text)
      return unless line.is_a?(Hash) && STREAMS.include?(line["stream"]) && line["log"].is_a?(String)

      line if line["time"].is_a?(String) && TIME.match?(line["time"].scrub)
    rescue JSON::ParserError
      nil
    end

    def joined(lines)
      lines.each_with_object([]) do |line, found|
        text, open = clean(line["log"]), found.last
        if open && !open.piece.end_with?("\n")
          open.text << text if open.bytes < MOST_BYTES
        elsif open && open.bytes < MOST_OF_A_TRACE && (OF_A_TRACE.match?(text) || (open.trace && END_OF_A_TRACE.match?(text)))
          open.text << text
          open.trace = true
        else
          found << (open = Open.new(line, text.dup, false, 0))
        end
        open.bytes += text.bytesize
        open.piece = text
      end
    end

    # `latest`: the time of the last line that was read with it.
    def message(open, latest)
      time, stream, attrs = open.line.values_at("time", "stream", "attrs")
      names = attrs.is_a?(Hash) ? LABELS.transform_values { |label| attrs[label] } : {}
      names = names.select { |_, value| value.is_a?(String) && !value.empty? }.transform_values { |value| clean(value) }
      id = "#{@container}-#{time}-#{stream}"
      # All pieces of a line have the same time. A late piece must not become the first one of another line.
      whole, text = open.piece.end_with?("\n"), open.text.delete_suffix("\n")
      id += "-#{open.bytes}" unless whole
      missing = open.bytes - (whole ? 1 : 0) - text.bytesize
      text += " [line cut: #{missing} more bytes]" if missing.positive?
      if !whole && open.piece.bytesize >= PIECE
        text += " [line continues in another message]"
        id += "-#{Utopia.hash64(open.piece + latest)}"
      end
      document(id, time, stream, text).merge(names)
    end

    # It has no time of its own. The time of reading is not in its id, because it may be read again.
    def unreadable(text)
      now = Time.now.utc.strftime("%Y-%m-%dT%H:%M:%S.%NZ")
      document("#{@container}-unreadable-#{Utopia.hash64(text)}", now, "unreadable", clean(text))
    end

    def document(id, time, stream, text)
      { "id" => id, "@timestamp" => time, "stream" => stream, "container" => @container, "message" => text }
    end

    def clean(text)
      text.scrub.tr("\0", "\u2400")
    end
  end
end
