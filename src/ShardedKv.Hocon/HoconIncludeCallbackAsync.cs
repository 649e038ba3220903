namespace Hocon;

/// <summary>Fetches an included text. Null or empty means that it does not exist: an error for
/// <c>required(...)</c>, else the include adds nothing.</summary>
internal delegate Task<string> HoconIncludeCallbackAsync(HoconCallbackType callbackType, string value);
