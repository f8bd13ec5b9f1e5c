# frozen_string_literal: true

require "fileutils"

# What each provider makes of a machine.
module Utopia
  # Vagrant finds a container by its id. That changes when `bootstrap` gives the machine other arguments.
  def self.adopt(machine)
    dotfile = File.expand_path(ENV.fetch("VAGRANT_DOTFILE_PATH", ".vagrant"), ROOT)
    file = File.join(dotfile, "machines", machine["name"], "docker", "id")
    return if File.exist?(file) && File.read(file).strip == machine["id"]

    FileUtils.mkdir_p(File.dirname(file))
    File.write(file, machine["id"])
  end

  # The image is baked before; `build_dir` would have Vagrant make, and with `destroy` remove, one per machine.
  DOCKER = lambda do |node, machine, inputs|
    adopt(machine) if machine["id"]
    node.ssh.username = "root"
    node.ssh.private_key_path = inputs["key"] # the environment's own; machines get its public half when they boot
    node.ssh.insert_key = false
    node.vm.network "forwarded_port", id: "ssh", guest: 22, host: 2222, disabled: true # create_args publish a free one
    node.vm.provider "docker" do |docker|
      docker.image = inputs["image"]
      docker.name = machine["container"]
      docker.create_args = machine["arguments"]
      docker.cmd = inputs["command"]
      docker.has_ssh = true
      docker.remains_running = true
      docker.stop_timeout = 60
    end
  end

  # Vagrant replaces the key of the box by one of its own; root gets the environment's, for `bootstrap`.
  VIRTUAL = lambda do |node, machine, inputs|
    node.vm.box = inputs["box"]
    node.vm.hostname = machine["name"]
    node.vm.network "private_network", ip: machine["address"], netmask: inputs["netmask"], hostname: true
    node.vm.provision "shell", path: File.join(ROOT, "vagrant/root_key.sh"), args: [inputs["public_key"]]
    node.trigger.after :halt, :destroy do |trigger|
      trigger.name = "close published ports"
      trigger.ruby { FileUtils.rm_f(machine["relay"]) } # see bootstrap/drivers/relay.py
    end
    node.vm.provider inputs["provider"] do |virtual|
      virtual.memory = machine["memory"]
      virtual.cpus = machine["cpus"]
    end
  end

  def self.provider(name)
    { "docker" => DOCKER, "libvirt" => VIRTUAL, "virtualbox" => VIRTUAL }.fetch(name)
  end
end
