namespace Hocon;

/// <summary>How a scalar was written.</summary>
internal enum HoconLiteralType
{
    Null = 0,
    UnquotedString = 2,
    QuotedString = 3,
    TripleQuotedString = 4,
    Bool = 5,
    Long = 6,
    Hex = 7,
    Double = 9,
}
