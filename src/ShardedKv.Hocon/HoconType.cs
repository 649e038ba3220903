namespace Hocon;

/// <summary>What an element is once its substitutions are resolved.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum HoconType
{
    Empty,
    Array,
    Object,
    Number,
    Boolean,
    String,
}
