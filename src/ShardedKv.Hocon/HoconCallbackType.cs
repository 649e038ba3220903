namespace Hocon;

/// <summary>Where an include asks its text from.</summary>
internal enum HoconCallbackType
{
    File = 0,
    Url = 1,
    Resource = 2,
}
