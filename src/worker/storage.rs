//! The browser's save store: IndexedDB, or memory if the browser doesn't allow that.

use crate::base::Sort;
use idb::event::DatabaseEvent;
use idb::event::Event as _;
use idb::{
    Database, Error, Factory, ObjectStore, ObjectStoreParams, Query, Request as _, Transaction, TransactionMode,
};
use js_sys::Uint8Array;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::save::{Change, Condition, Memory, Store, StoreError, free_name};
use wasm_bindgen::{JsCast, JsValue};

/// The database that all pages on a host shared in earlier versions.
const SHARED_DATABASE: &str = "terrarium";

const SAVES_STORE: &str = "saves";

/// Where the worker keeps saves.
pub(super) enum Storage {
    IndexedDb(Connection),
    Memory(Memory),
}

/// A connection to IndexedDB. If the browser closes it, as Safari does for background tabs, it's reopened.
pub(super) struct Connection {
    name: String,
    database: RefCell<Option<Database>>,
    is_closed: Rc<Cell<bool>>,
}

impl Storage {
    /// Opens the database for the page in `folder`.
    ///
    /// An error means that IndexedDB is permanently unavailable. A temporary failure, such as a full disk, isn't an
    /// error, because the database may open later.
    pub(super) async fn open(folder: &str) -> Result<Self, StoreError> {
        Factory::new().map_err(to_store_error)?;
        let connection = Connection {
            name: format!("{SHARED_DATABASE} {folder}"),
            database: RefCell::default(),
            is_closed: Rc::default(),
        };
        match connection.begin_transaction(TransactionMode::ReadOnly).await {
            Err(error) if is_permanent(&error) => Err(to_store_error(error)),
            Ok(_) | Err(_) => Ok(Self::IndexedDb(connection)),
        }
    }

    /// Reads the database that all pages on a host shared in earlier versions, without changing it.
    pub(super) async fn read_shared_saves() -> Result<Vec<(String, Vec<u8>)>, StoreError> {
        read_shared().await.map_err(to_store_error)
    }
}

impl Connection {
    /// Begins a transaction, opening the connection if necessary.
    async fn begin_transaction(&self, mode: TransactionMode) -> Result<Transaction, Error> {
        if !self.is_closed.get()
            && let Some(Ok(transaction)) =
                self.database.borrow().as_ref().map(|database| database.transaction(&[SAVES_STORE], mode))
        {
            return Ok(transaction);
        }
        let mut request = Factory::new()?.open(&self.name, None)?;
        request.on_upgrade_needed(|event| {
            if let Ok(database) = event.database() {
                // If this fails, the first transaction fails too and reports the error.
                let _ = database.create_object_store(SAVES_STORE, ObjectStoreParams::new());
            }
        });
        let database = self.watch_for_close(request.await?)?;
        let transaction = database.transaction(&[SAVES_STORE], mode)?;
        self.is_closed.set(false);
        self.database.replace(Some(database));
        Ok(transaction)
    }

    /// Detects when the browser closes the connection, and closes it when another tab wants to change the database's
    /// version.
    fn watch_for_close(&self, database: Database) -> Result<Database, Error> {
        let database = JsValue::from(database);
        let (mut watched, handle) = (Database::try_from(database.clone())?, Database::try_from(database)?);
        let closed = self.is_closed.clone();
        watched.on_close(move |_| closed.set(true));
        let closed = self.is_closed.clone();
        watched.on_version_change(move |_| {
            closed.set(true);
            handle.close();
        });
        // The callbacks may run after this connection has been replaced.
        watched.forget_callbacks();
        Ok(watched)
    }

    /// Runs `work`, and retries once if the connection was closed in the meantime.
    async fn with_retry<T>(&self, work: impl AsyncFn() -> Result<T, Error>) -> Result<T, StoreError> {
        let mut result = work().await;
        if result.is_err() && self.is_closed.get() {
            result = work().await;
        }
        result.map_err(to_store_error)
    }

    /// Saves, renames, or deletes sessions in one IndexedDB transaction.
    async fn write(&self, condition: Option<Condition<'_>>, changes: &[Change]) -> Result<Option<Vec<String>>, Error> {
        let transaction = self.begin_transaction(TransactionMode::ReadWrite).await?;
        let store = transaction.object_store(SAVES_STORE)?;
        match apply_changes(&store, condition, changes).await {
            Ok(new_keys) => commit(transaction).await.map(|()| new_keys),
            Err(error) => {
                // This fails if the browser has already aborted the transaction.
                let _ = transaction.abort();
                Err(error)
            }
        }
    }
}

/// Requests each change in order.
async fn apply_changes(
    store: &ObjectStore,
    condition: Option<Condition<'_>>,
    changes: &[Change],
) -> Result<Option<Vec<String>>, Error> {
    if let Some(condition) = condition
        && !(condition.allows)(get(store, condition.key).await?.as_deref())
    {
        return Ok(None);
    }
    let (mut used_keys, mut new_keys) = (keys(store).await?, Vec::new());
    for change in changes {
        let (stem, bytes) = match change {
            Change::Put(key, bytes) => {
                put(store, key, bytes).await?;
                continue;
            }
            Change::Remove(key) => {
                store.delete(Query::Key(key.into()))?.await?;
                continue;
            }
            Change::Add(stem, bytes) => (stem, bytes.clone()),
            Change::Move(key, stem) => match get(store, key).await? {
                None => continue,
                Some(bytes) => {
                    store.delete(Query::Key(key.into()))?.await?;
                    (stem, bytes)
                }
            },
        };
        let name = free_name(stem, |name| used_keys.iter().any(|key| key == name));
        put(store, &name, &bytes).await?;
        used_keys.push(name.clone());
        new_keys.push(name);
    }
    Ok(Some(new_keys))
}

/// Waits for a transaction to commit. On a full disk, all its requests succeed and then it's aborted.
async fn commit(transaction: Transaction) -> Result<(), Error> {
    let transaction = JsValue::from(transaction);
    let handle = Transaction::try_from(transaction.clone())?;
    match Transaction::try_from(transaction)?.commit()?.await?.is_committed() {
        true => Ok(()),
        false => Err(handle.error().map_or(Error::DomExceptionNotFound, Error::DomException)),
    }
}

async fn get(store: &ObjectStore, key: &str) -> Result<Option<Vec<u8>>, Error> {
    Ok(store.get(Query::Key(key.into()))?.await?.map(|value| bytes(&value)))
}

async fn put(store: &ObjectStore, key: &str, bytes: &[u8]) -> Result<(), Error> {
    store.put(&Uint8Array::from(bytes), Some(&key.into()))?.await.map(drop)
}

async fn keys(store: &ObjectStore) -> Result<Vec<String>, Error> {
    let mut keys: Vec<String> = store.get_all_keys(None, None)?.await?.iter().filter_map(JsValue::as_string).collect();
    keys.order();
    Ok(keys)
}

impl Store for Storage {
    async fn get(&self, key: &str) -> Result<Option<Vec<u8>>, StoreError> {
        match self {
            Self::Memory(memory) => memory.get(key).await,
            Self::IndexedDb(connection) => {
                let work = async || {
                    let transaction = connection.begin_transaction(TransactionMode::ReadOnly).await?;
                    get(&transaction.object_store(SAVES_STORE)?, key).await
                };
                connection.with_retry(work).await
            }
        }
    }

    async fn keys(&self) -> Result<Vec<String>, StoreError> {
        match self {
            Self::Memory(memory) => memory.keys().await,
            Self::IndexedDb(connection) => {
                let work = async || {
                    let transaction = connection.begin_transaction(TransactionMode::ReadOnly).await?;
                    keys(&transaction.object_store(SAVES_STORE)?).await
                };
                connection.with_retry(work).await
            }
        }
    }

    async fn change(
        &self,
        condition: Option<Condition<'_>>,
        changes: Vec<Change>,
    ) -> Result<Option<Vec<String>>, StoreError> {
        match self {
            Self::Memory(memory) => memory.change(condition, changes).await,
            Self::IndexedDb(connection) => {
                connection.with_retry(async || connection.write(condition, &changes).await).await
            }
        }
    }
}

async fn read_shared() -> Result<Vec<(String, Vec<u8>)>, Error> {
    let mut request = Factory::new()?.open(SHARED_DATABASE, None)?;
    let exists = Rc::new(Cell::new(true));
    let exists_flag = exists.clone();
    request.on_upgrade_needed(move |event| {
        // Checking for the database must not create it.
        exists_flag.set(false);
        if let Some(transaction) = event.target().ok().and_then(|request| request.transaction()) {
            let _ = transaction.abort();
        }
    });
    let database = match request.await {
        Err(_) if !exists.get() => return Ok(Vec::new()),
        database => database?,
    };
    let mut saves = Vec::new();
    if database.store_names().iter().any(|name| name == SAVES_STORE) {
        let transaction = database.transaction(&[SAVES_STORE], TransactionMode::ReadOnly)?;
        let store = transaction.object_store(SAVES_STORE)?;
        for key in keys(&store).await? {
            if let Some(bytes) = get(&store, &key).await? {
                saves.push((key, bytes));
            }
        }
    }
    database.close();
    Ok(saves)
}

/// Returns a stored value's bytes. Anything other than a byte array is corrupt, and is preserved as its debug text.
fn bytes(value: &JsValue) -> Vec<u8> {
    match value.dyn_ref::<Uint8Array>() {
        Some(array) => array.to_vec(),
        None => format!("{value:?}").into_bytes(),
    }
}

/// Returns `true` if the browser permanently denies this page its database, as some do in private windows.
fn is_permanent(error: &Error) -> bool {
    let message = error.to_string();
    ["SecurityError", "NotAllowedError", "InvalidStateError"].iter().any(|name| message.contains(name))
}

fn to_store_error(error: Error) -> StoreError {
    let message = error.to_string();
    StoreError(if message.contains("QuotaExceeded") { STORAGE_FULL.into() } else { message })
}

/// The message for a `QuotaExceededError`.
const STORAGE_FULL: &str = "this browser’s storage is full";
