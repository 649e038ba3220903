namespace Hocon;

/// <summary>Where an include asks its text from.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum HoconCallbackType
{
    File = 0,
    Url = 1,
    Resource = 2,
}
