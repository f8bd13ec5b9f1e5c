# managed by Salt - edit salt/fluentd/files/plugin/utopia_ids.rb
# The ids of salt/rsyslog/files/rsyslog.conf. After a change of the provider, the index recognizes the lines that both have read.
module Utopia
  # The value of rsyslog's hash64(). Two halves keep the numbers small, which is faster.
  def self.hash64(text)
    high, low = 0, 5381
    text.each_byte do |byte|
      low *= 33
      high = (high * 33 + (low >> 32)) & 0xffffffff
      low = (low ^ byte) & 0xffffffff
      high, low = high ^ 0xffffffff, low ^ 0xffffff00 if byte > 127 # rsyslog reads bytes with a sign
    end
    [low, high].pack("L<2").unpack1("q<")
  end

  # Names the entries of the journal, in their order.
  class JournalIds
    def initialize(node)
      @node = node
    end

    def of(time, process, message)
      moment = time.getutc.strftime("%Y-%m-%dT%H:%M:%S.%6N+00:00")
      @moment, @taken = moment, +" " if moment != @moment
      id = "#{@node}-#{moment}-#{process}-#{Utopia.hash64(message)}"
      id += "-#{@taken.bytesize}" if @taken.include?(id) # the same line twice in a microsecond
      @taken << id << " "
      id
    end

    # The text of an entry as rsyslog has it: each byte that is not UTF-8 becomes a question mark.
    def self.text(message)
      message.to_s.dup.force_encoding("UTF-8").scrub { |bytes| "?" * bytes.bytesize }.tr("\0", " ")
    end
  end
end
