salt://fluentd/files/plugin/out_utopia_messages.rb
