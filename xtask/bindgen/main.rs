//! Generates the JavaScript glue for a wasm file. This takes longer to compile than all of xtask, so it's a separate
//! program, which xtask builds only when it needs it.

#![expect(clippy::disallowed_methods, reason = "a build tool reads its command line")]

use anyhow::{Result, bail};
use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [wasm, folder, target, keep_names] = &arguments[..] else {
        bail!("expected four arguments: WASM FOLDER TARGET KEEP_NAMES");
    };

    let mut bindgen = Bindgen::new();
    bindgen.input_path(wasm).typescript(false).remove_name_section(!keep_names.parse::<bool>()?);
    match target.as_str() {
        // The worker initializes its module without a wasm path, so keep the default of looking next to the script.
        "web" => bindgen.web(true)?.omit_default_module_path(false),
        "one-file" => bindgen.no_modules(true)?.omit_default_module_path(true),
        "node" => bindgen.nodejs(true)?,
        _ => bail!("unknown target `{target}`: expected web, one-file, or node"),
    };
    bindgen.generate(folder)
}
