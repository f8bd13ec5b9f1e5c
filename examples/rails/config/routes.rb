Rails.application.routes.draw do
  root "notes#index"
  resources :notes, only: :create
  get "up", to: proc { [200, {}, ["ok"]] }
end
