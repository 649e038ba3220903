namespace Hocon;

/// <summary>What an element is once its substitutions are resolved.</summary>
internal enum HoconType
{
    Empty,
    Array,
    Object,
    Number,
    Boolean,
    String,
}
