salt://fluentd/files/plugin/utopia_messages.rb
