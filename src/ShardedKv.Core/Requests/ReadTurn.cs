using System.Globalization;

namespace ShardedKv.Core.Requests;

/// <summary>What a read does about claims on its key. The numbers are sent between processes.</summary>
internal enum TurnUse
{
    /// <summary>It waits while an older call claims the key.</summary>
    Wait = 0,

    /// <summary>It waits likewise, and makes or renews its own call's claim.</summary>
    Claim = 1,

    /// <summary>It ends its call's claim, and does not wait.</summary>
    Release = 2,
}

/// <summary>Tells a key's leader which update a read belongs to, so that the oldest update of all processes can go
/// first.</summary>
/// <remarks>It only affects when a read is answered. It is never logged, and a node that cannot read it serves the
/// read at once, so it needs no feature level.</remarks>
/// <param name="Call">Names the call. It is the time at which the call began, in ticks of the caller's clock.</param>
/// <param name="Age">The milliseconds since the call began.</param>
/// <param name="Patience">For how many more milliseconds the read may wait for older calls.</param>
internal sealed record ReadTurn(long Call, int Age, int Patience, TurnUse Use)
{
    /// <summary>Fits a time into <see cref="Age"/> or <see cref="Patience"/>.</summary>
    public static int Clamp(double milliseconds) => (int)Math.Clamp(milliseconds, 0, int.MaxValue);

    /// <returns>Null if the text is not one that <see cref="ToText"/> makes.</returns>
    public static ReadTurn? Parse(ReadOnlySpan<char> text)
    {
        Span<Range> parts = stackalloc Range[5];
        return !text.IsEmpty && text.Split(parts, ';') == 4
            && TryRead(text[parts[0]], out var call) && TryRead(text[parts[1]], out var age)
            && TryRead(text[parts[2]], out var patience)
            && TryRead(text[parts[3]], out var use) && use <= (long)TurnUse.Release
                ? new(call, Clamp(age), Clamp(patience), (TurnUse)use)
                : null;
    }

    public string ToText() => string.Create(CultureInfo.InvariantCulture, $"{Call};{Age};{Patience};{(int)Use}");

    /// <summary>The turn for the read's next attempt. It stops waiting well before the read's deadline, so that a
    /// claim does not make a read fail.</summary>
    public ReadTurn After(long milliseconds, long millisecondsLeft) => this with
    {
        Age = Clamp(Age + milliseconds),
        Patience = Clamp(Math.Min(Patience - milliseconds, millisecondsLeft / 2)),
    };

    private static bool TryRead(ReadOnlySpan<char> digits, out long number) =>
        long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
