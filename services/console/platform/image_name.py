"""The name of an image. House rules need it too, so the class is a part of `utopia`."""

from utopia.model.image_name import ImageName

__all__ = ["ImageName"]
