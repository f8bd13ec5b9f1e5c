class NotesController < ActionController::Base
  def index
    @notes = Note.order(id: :desc)
  end

  def create
    Note.create!(text: params.require(:text))
    redirect_to root_url, notice: "Saved."
  end
end
