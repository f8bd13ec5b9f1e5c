from django.http import HttpResponse
from django.urls import path
from django.views.decorators.http import require_http_methods

from .models import Guest


def health(request):
    return HttpResponse("ok")


def guests(request):
    return HttpResponse(",".join(guest.name for guest in Guest.objects.order_by("name")), content_type="text/plain")


@require_http_methods(["PUT"])
def add(request, name):
    Guest.objects.get_or_create(name=name)
    return HttpResponse(status=201)


urlpatterns = [path("", guests), path("health", health), path("guests/<slug:name>", add)]
