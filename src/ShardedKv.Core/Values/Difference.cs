namespace ShardedKv.Core.Values;

/// <summary>The place where a copy differs, and the two values there.</summary>
/// <param name="Path">Such as <c>Order.Lines[].Price</c>.</param>
internal sealed record Difference(string Path, object? Sent, object? Copy)
{
    public bool IsOfType => Sent is not null && Copy is not null && Sent.GetType() != Copy.GetType();

    /// <summary>Whether the path leads through a field that no public property shows.</summary>
    public bool IsPrivate { get; init; }

    public Difference Below(string step) => this with { Path = step + Path };

    /// <summary>Names types but no values, which may be private and end up in a log.</summary>
    public override string ToString() => $"{Path} differs" + this switch
    {
        { IsOfType: true } =>
            $": its {TypeState.NameOf(Sent!.GetType())} would be read as {TypeState.NameOf(Copy!.GetType())}",
        { Sent: string text } when !Utf8TextEncoder.IsValid(text) => ": it has half of a surrogate pair",
        _ => "",
    };
}
